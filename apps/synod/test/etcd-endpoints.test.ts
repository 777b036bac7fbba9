import * as Effect from "effect/Effect";
import { expect, test } from "vitest";
import { endpointsOf } from "../src/etcd/endpoints.ts";

test.each([
  ["a:1", ["a:1"]],
  ["a:1,", ["a:1"]],
  ["http://a:1 https://[::1]:2/", ["http://a:1", "https://[::1]:2/"]],
  ["backup.db", undefined],
  ["./localhost", undefined],
  ["backup of 12:30", undefined],
])("%j is read as %j", (where, endpoints) => {
  expect(Effect.runSync(endpointsOf(where))).toEqual(endpoints);
});

test.each(["localhost", "10.0.0.1", "10.0.0.1:", "http://a", "a:1,b", "a,b:2379", "a:2379;b", "'http://a:2379'"])(
  "%j is not taken for the name of a file",
  (where) => {
    expect(Effect.runSync(Effect.flip(endpointsOf(where))).message).toContain("expected endpoints with ports");
  },
);
