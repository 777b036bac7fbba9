/**
 * Reads while the members change. All members that may have chosen a value without the leader's knowledge must confirm,
 * and the leader must first know these members.
 */
import { expect, test } from "vitest";
import { changed, encodeMembership, majority, membershipOf, type Value } from "../../src/internal.ts";
import type { Message, Promised, Proposer } from "../../src/multi/index.ts";
import { PendingReads } from "../../src/multi/reads.ts";
import { electedProposer } from "./leading.ts";
import { configuration, replacing, vote, windowSlots } from "./reconfiguring.ts";
import { acceptor, client, flush, promised, sentKind, step, tick, value } from "./stage.ts";

const read = { kind: "Read", sequence: 1, learner: 2, query: value("?") } as const;
const before = membershipOf([1, 2, 3], majority(3));

/** The value that replaces one node by another. */
function replacement(add: number, remove: number, members = before): Value {
  const next = changed(members, { add, remove }, configuration.identities);
  if (typeof next === "string") throw new Error(next);
  return encodeMembership(next);
}

/** As `promised`, with a proposal that the acceptor accepted under an earlier leader. */
function promisedWith(ballot: number, from: number, slot: number, accepted: Value): Promised {
  return { ...promised(ballot, from), accepted: [{ slot, ballot: 0.5, value: accepted }] };
}

/** The slots of the reads that are confirmed when these nodes answer the next heartbeat. */
function confirmedBy(role: Proposer, ballot: number, nodes: readonly number[]): readonly number[] {
  let round = 0;
  while (round === 0) round = sentKind(tick(role), "Heartbeat")[0]?.round ?? 0;
  const ack: Message = { kind: "HeartbeatAck", ballot, round, chosenThrough: 0, missingThrough: 0 };
  return nodes.flatMap((node) => sentKind(step(role, acceptor(node), ack), "ReadAt").map(({ slot }) => slot));
}

test("answers of the former members do not confirm a read that waits for a change of members", () => {
  const reads = new PendingReads([before]);
  reads.isHeld = true;
  reads.add(client(1), read, 4);
  const early = reads.nextRound();
  for (const node of [1, 2, 3]) expect(reads.answered(node, early)).toEqual([]);
  reads.isHeld = false;
  reads.confirmedBy([membershipOf([1, 2, 4], majority(3))], 7);
  expect(reads.answered(4, early)).toEqual([]);
  expect(reads.wantsRound).toBe(true);
  const late = reads.nextRound();
  expect([...reads.answered(1, late), ...reads.answered(3, late)]).toEqual([]);
  expect(reads.answered(4, late)).toMatchObject([{ slot: 7 }]);
});

test("a leader answers no reads while it does not know whether a change of an earlier leader is chosen", () => {
  // The slot of the change is above its window, so the leader proposes it later.
  const slot = windowSlots + 1;
  const { role } = electedProposer({ ...configuration, alphaSlots: 2 * windowSlots }, 3);
  step(role, acceptor(1), promisedWith(3, 1, slot, replacement(4, 2)));
  step(role, acceptor(3), promised(3, 1));
  flush(role);
  step(role, client(1), read);
  // If the change was chosen, nodes 1 and 4 may have elected another leader.
  expect(confirmedBy(role, 3, [1, 2, 3])).toEqual([]);
  for (let each = 1; each < slot + 2 * windowSlots; each++) {
    vote(role, each, [1, 3], 3);
    flush(role);
  }
  expect(confirmedBy(role, 3, [1, 2, 3])).toEqual([]);
  for (const node of [3, 4]) step(role, acceptor(node), promised(3, slot + 2 * windowSlots));
  flush(role);
  expect(confirmedBy(role, 3, [1, 2])).toEqual([]);
  expect(confirmedBy(role, 3, [3, 4])).toEqual([slot + 2 * windowSlots - 1]);
});

/** Two of the new members promise the slots from 4 on. Node 4 may report a vote for one of them. */
function promiseNextSlots(role: Proposer, slot = 4, accepted?: Value): void {
  step(role, acceptor(1), promised(1, 4));
  step(role, acceptor(4), accepted === undefined ? promised(1, 4) : promisedWith(1, 4, slot, accepted));
  flush(role);
}

test("a change among the votes of the new members delays reads, too", () => {
  const role = replacing();
  for (const slot of [1, 2, 3]) vote(role, slot, [1, 2]);
  flush(role);
  const members = membershipOf([1, 2, 4], majority(3), { number: 1 });
  promiseNextSlots(role, 4 + windowSlots, replacement(5, 2, members));
  step(role, client(1), read);
  expect(confirmedBy(role, 1, [1, 2, 4])).toEqual([]);
});

test("while a change is under way, both the former and the new members must confirm reads", () => {
  const role = replacing();
  step(role, client(1), read);
  expect(confirmedBy(role, 1, [1, 2, 3, 4])).toEqual([]);
  vote(role, 1, [1, 2]);
  flush(role);
  promiseNextSlots(role);
  expect(confirmedBy(role, 1, [1, 4])).toEqual([]);
  for (const slot of [2, 3]) vote(role, slot, [1, 2]);
  flush(role);
  expect(confirmedBy(role, 1, [1, 4])).toEqual([3]);
});
