import { expect, test } from "vitest";
import { simulate } from "../src/index.ts";

test.for(["byzantine", "fast-byzantine"] as const)("%s breaks no rule with too few nodes for a liar", (protocol) => {
  expect(simulate({ protocol, seed: 1, nodes: 3, seconds: 1, locksAndWatches: true }).violation).toBeUndefined();
});

test("primary-backup is not simulated without a server", () => {
  expect(() => simulate({ protocol: "primary-backup", seed: 1, nodes: 1 })).toThrow("needs 2 or more");
});
