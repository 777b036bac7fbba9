import { hostname } from "node:os";
import { expect, test } from "vitest";
import type { PeerConfig } from "../src/config/node-config.ts";
import { ownPlaceOf } from "../src/peers/own-place.ts";
import type { Asked } from "../src/peers/questions.ts";

const peers = ["a.test", "b.test", "c.test"].map((host) => ({ host, port: 4400 }));

test.each([
  ["its entry, whose old address is silent", undefined, "it does not answer", "b.test"],
  ["its entry, whose addresses both lead to it", 3, { instance: "own" }, "b.test"],
  ["its host, if another peer has the same entry", 3, { instance: "other" }, hostname().toLowerCase()],
  ["its host, if there are more peers than entries", 4, "it does not answer", hostname().toLowerCase()],
])("a peer whose entry has two addresses is named after %s", (_, size, second, name) => {
  const round = [{ instance: "own" }, second].map((answer, index) => ({
    entry: peers[1],
    place: { host: `10.0.0.${index + 1}`, port: 4400 },
    answer,
  }));
  expect(ownPlaceOf({ peers, size } as unknown as PeerConfig, { token: "new" }, "own", round as Asked[])).toEqual({
    name,
    address: { host: "10.0.0.1", port: 4400 },
  });
});
