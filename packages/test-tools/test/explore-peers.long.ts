/** The cases of peers that take only seconds. `synod explore peers` runs all of them. */
import type { Target } from "@synod/museum/internal";
import { expect, test } from "vitest";
import { explorePeers } from "../src/explore/peers/search.ts";

function explored(target: Target, begins: string) {
  const visited = new SharedArrayBuffer(4);
  return { violation: explorePeers({ target, begins, visited }), states: new Int32Array(visited)[0] };
}

test.each(["forming", "copied", "replacing"])("peers keep the rules in every state of the case %s", (begins) => {
  const { violation, states } = explored({ kind: "protocol", name: "peers" }, begins);
  expect(violation).toBeUndefined();
  expect(states).toBeGreaterThan(1000);
});

test.each([
  ["founded-without-proposals", "slow", "founds a second cluster"],
  ["founded-beside-a-survivor", "wiped", "founds a second cluster"],
  ["late-founder-from-an-old-copy", "copied", "has run it with another disk"],
  ["unreachable-member-removed", "shrinking", "it is in the list of"],
])("exploring finds %s in the case %s", (name, begins, rule) => {
  expect(explored({ kind: "exhibit", name }, begins).violation?.rule).toContain(rule);
});
