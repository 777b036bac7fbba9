import type { Majority, PeerState } from "@synod/protocol/internal";
import { expect, test } from "vitest";
import { isReplaced, workingEarlier } from "../src/peers/generations.ts";

const foundersOf = (generation: number) => [
  { name: "a", token: `${generation}`, recovered: { cluster: "one", generation } },
];

/** @param listed the names of the peers that it lists, one letter each */
function peer(name: string, generation: number, majority?: Majority, listed = ""): PeerState & { address: string } {
  return {
    ...{ name, token: name, address: name, founders: foundersOf(generation), node: 1 },
    listed: Array.from(listed, (each) => ({ name: each, token: each })),
    view: majority && { membership: 0, members: [1], highest: 1, met: [], lacksLeader: true, majority },
  };
}

const later = peer("c", 9, "working", "abc");

test.each<[string, PeerState, readonly PeerState[], boolean]>([
  ["leaves a cluster without a majority", peer("a", 1, "none"), [later], true],
  ["leaves before its node starts", peer("a", 1), [later], true],
  ["leaves a majority that has only just reappeared", peer("a", 1, "new"), [peer("b", 1, "new"), later], true],
  ["stays in a working majority, also without a leader", peer("a", 1, "working"), [later], false],
  ["stays while its majority may return", peer("a", 1, "interrupted"), [later], false],
  ["stays while it restarts beside a working majority", peer("a", 1), [peer("b", 1, "working"), later], false],
  ["stays if the later cluster does not list it", peer("a", 1, "none"), [peer("c", 9, "working", "c")], false],
  ["stays if the later cluster does not run", peer("a", 1, "none"), [peer("c", 9, undefined, "abc")], false],
])("an old peer %s", (_, own, answers, expected) => expect(isReplaced(own, answers)).toBe(expected));

test("only an earlier generation that works stops a recovered peer", () => {
  const peers = [peer("a", 1, "none"), peer("b", 1, "new"), peer("c", 9, "working"), peer("d", 1, "working")];
  expect(workingEarlier(foundersOf(5), peers)?.address).toBe("d");
});
