/** A message that no correct client sends does not end a role. */
import { expect, test } from "vitest";
import { addressOf } from "../../src/address.ts";
import { ownerOf } from "../../src/commit/internal.ts";
import { limits } from "../../src/limits.ts";
import { client, newWorld } from "./world.ts";

test.each(["commit", "two-phase", "three-phase"] as const)("%s ignores a key that is too long", (protocol) => {
  const world = newWorld(protocol, limits.outcomes);
  for (const sizeBytes of [1_000_000, limits.keyBytes + 1, limits.keyBytes]) {
    const key = new Uint8Array(sizeBytes);
    world.post(client, addressOf("participant", ownerOf(key, 3)), { kind: "Get", sequence: sizeBytes, key });
  }
  expect(world.answers).toMatchObject([{ kind: "GetReply", sequence: limits.keyBytes }]);
});
