/** The rules that are checked at the step where they apply, before any client can see harm. */
import { addressOf, encodeMembership, majority, membershipOf, newOutput, unchanged } from "@synod/protocol/internal";
import * as multi from "@synod/protocol/multi";
import { History } from "@synod/linearizability";
import { describe, expect, test } from "vitest";
import { ConsensusChecker } from "../../src/check/consensus.ts";
import { CopiesChecker } from "../../src/check/copies.ts";
import { CountedVotes } from "../../src/check/counted-votes.ts";
import { checkAvailable } from "../../src/check/history.ts";
import { ReadsChecker } from "../../src/check/reads.ts";
import { StaleReadsChecker } from "../../src/check/stale-reads.ts";
import { UnchangedBytes } from "../../src/check/unchanged-bytes.ts";
import { audited } from "../../src/protocols/multi/audited-acceptor.ts";
import { newReports, value } from "./reports.ts";

/** Three members, whose changes apply after one slot. */
function cluster() {
  const { reports, report } = newReports();
  const consensus = new ConsensusChecker(majority(3), () => undefined, undefined, undefined, {
    alphaSlots: 1,
    identities: 9,
  });
  const snapshots = new Map<number, number>();
  const copies = new CopiesChecker(consensus, (node) => snapshots.get(node) ?? 0, report);
  const choose = (slot: number, voters: readonly number[], chosen = value("x")): void => {
    for (const node of voters) {
      consensus.durableVote(node, 1, slot, chosen);
      copies.logs(node, slot, chosen);
    }
  };
  return { consensus, copies, snapshots, choose, report, messages: () => reports.map(({ message }) => message).join() };
}

const members = (...nodes: number[]): Uint8Array => encodeMembership(membershipOf(nodes, majority(3), { number: 1 }));

describe("a read", () => {
  const read = { leader: 1, client: addressOf("client", 101), query: value("q") };
  function reading(leaseTicks: number) {
    const parts = cluster();
    const reads = new ReadsChecker(parts.consensus, { ticks: leaseTicks, drift: 0.1 }, parts.report);
    const clocks = [0, 0, 0, 0];
    for (const node of [1, 2, 3]) reads.starts(addressOf("acceptor", node), () => clocks[node] ?? 0);
    reads.starts(addressOf("proposer", 1), () => clocks[0] ?? 0);
    reads.asks(1, 1, 1);
    const confirm = (...nodes: number[]): void => nodes.forEach((node) => reads.confirms(node, 1, 1));
    return { ...parts, reads, clocks, confirm };
  }

  test.each([
    [1, /^$/],
    [0, /slot 1 was chosen when the read arrived/],
  ])("at slot %d must cover what was chosen when it arrived, and nothing later", (slot, message) => {
    const { reads, choose, confirm, messages } = reading(0);
    choose(1, [2, 3]);
    reads.arrives(read);
    choose(2, [2, 3]);
    confirm(1, 2);
    reads.answers(read, 1, slot);
    expect(messages()).toMatch(message);
  });

  test("needs confirmations from after its arrival", () => {
    const { reads, confirm, messages } = reading(0);
    confirm(1, 2);
    reads.arrives(read);
    confirm(1);
    reads.answers(read, 1, 0);
    expect(messages()).toMatch(/lease \(1\) are no quorum of acceptors 1, 2, 3/);
  });

  test("needs a quorum of the members that could choose the next value", () => {
    const { reads, choose, confirm, messages } = reading(0);
    choose(1, [1, 2], members(1, 4, 3));
    reads.arrives(read);
    confirm(1, 2);
    reads.answers(read, 1, 1);
    expect(messages()).toMatch(/no quorum of acceptors 1, 4, 3/);
  });

  test("may not rely on grants within the margin for clocks that run apart", () => {
    const { reads, clocks, confirm, messages } = reading(20);
    confirm(1, 2);
    reads.arrives(read);
    clocks.fill(18.1);
    reads.answers(read, 1, 0);
    expect(messages()).toMatch(/no acceptor has confirmed .* lease/);
  });

  test("may rely on grants until they end on the acceptors' clocks, and so long the acceptors promise nothing", () => {
    const { reads, clocks, confirm, messages } = reading(20);
    confirm(1, 2);
    reads.arrives(read);
    clocks[2] = 19.9;
    reads.answers(read, 1, 0);
    clocks[2] = 20;
    reads.promises(2, 2);
    expect(messages()).toBe("");
    reads.answers(read, 1, 0);
    reads.promises(1, 2);
    expect(messages()).toMatch(/no quorum.*acceptor 1 promises ballot 2 while its grant for ballot 1 runs/);
  });
});

describe("enough disks must hold a chosen value", () => {
  test.each([
    ["a snapshot", /^$/],
    ["another value", /slot 1 is only on the disks of 2 of/],
  ])("when a log is trimmed, and the third node has %s", (held, message) => {
    const { copies, snapshots, choose, messages } = cluster();
    choose(1, [1, 2]);
    if (held === "a snapshot") snapshots.set(3, 1);
    else copies.logs(3, 1, value("another"));
    copies.trims(1, 1);
    expect(messages()).toMatch(message);
  });

  test("among the new members, when an old one may go", () => {
    const { copies, snapshots, choose, messages } = cluster();
    choose(1, [1, 2], members(1, 4, 3));
    copies.releases("too early", 2);
    snapshots.set(4, 1);
    copies.releases("in time", 2);
    expect(messages()).toBe("too early, but slot 1 is only on the disks of 1 of the members 1, 4, 3");
  });
});

test("a log may say that it is complete only if it has the chosen values", () => {
  const { copies, choose, messages } = cluster();
  choose(1, [1, 2]);
  copies.claimsComplete(2, 1);
  copies.claimsComplete(3, 1);
  expect(messages()).toMatch(/^the log of acceptor 3 .* lacks the chosen value of slot 1$/);
});

test("a leader may count only the votes of its own ballot, even for a value that is chosen", () => {
  const { consensus, choose, report, messages } = cluster();
  const counted = new CountedVotes(consensus.electorates, report);
  choose(1, [1, 2]);
  counted.proposes(2, 1);
  counted.votes(1, 1, 1);
  counted.votes(2, 2, 1);
  counted.commits(2, 1);
  expect(messages()).toBe("ballot 2 counts slot 1 as chosen with the votes of 2");
});

test("an acceptor whose record of a chosen value is wrong after a restart is found before a learner asks it", () => {
  const { reports, report } = newReports();
  const consensus = new ConsensusChecker(majority(3), report);
  for (const node of [2, 3]) consensus.durableVote(node, 2, 1, value("chosen"));
  const acceptor = audited(new multi.Acceptor(multi.configurationOf(3), 1), 1, consensus);
  acceptor.restore?.({ kind: "Chosen", from: 1, values: [{ value: value("other") }], trimmedThrough: 0 });
  const heartbeat = { kind: "Heartbeat", ballot: 2, commitPoint: 1, round: 0, memberships: unchanged } as const;
  acceptor.step(addressOf("proposer", 2), heartbeat, newOutput());
  expect(reports.at(-1)?.message).toMatch(/the memory of acceptor 1 has a value of 5 bytes for slot 1/);
});

test("bytes must not change after they were sent, even within a list", () => {
  const { reports, report } = newReports();
  const bytes = new UnchangedBytes(report);
  const sent = value("abc");
  const message = { kind: "Chosen", values: [{ value: sent }] };
  bytes.sent(addressOf("acceptor", 1), message);
  sent[1] = 0;
  bytes.finish();
  expect(reports).toEqual([
    { checker: "bytes", message: "3 bytes in a Chosen of acceptor 1 changed after they were sent" },
  ]);
});

test.each([
  [50, /^$/],
  [49, /answers a read at slot 0, but the next slot was chosen 50 ms ago/],
])("a replica that lacks a slot of 50 ms ago answers a read that accepts %d ms", (ageMs, message) => {
  const { report, messages } = cluster();
  let now = 1000;
  const reads = new StaleReadsChecker(() => now, report);
  const read = { node: 1, client: addressOf("client", 101), query: value("q") };
  reads.chosen(1);
  now += 50_000;
  const question = { node: 1, client: addressOf("learner", 1), query: value("mark") };
  reads.asks(question);
  reads.confirms(question);
  reads.arrives(read, ageMs * 1000);
  reads.answers(read, 0);
  expect(messages()).toMatch(message);
});

test.each([
  [50, /^$/],
  [49, /its last confirmed question is older than the read accepts/],
])("a replica whose question of 50 ms ago was just confirmed answers a read that accepts %d ms", (ageMs, message) => {
  const { report, messages } = cluster();
  let now = 1000;
  const reads = new StaleReadsChecker(() => now, report);
  const question = { node: 1, client: addressOf("learner", 1), query: value("mark") };
  const read = { node: 1, client: addressOf("client", 101), query: value("q") };
  reads.asks(question);
  now += 50_000;
  reads.confirms(question);
  reads.arrives(read, ageMs * 1000);
  reads.answers(read, 0);
  expect(messages()).toMatch(message);
});

test("a copy of a read that accepts an old state counts, even if the leader got another copy first", () => {
  const { report, messages } = cluster();
  let now = 1000;
  const reads = new StaleReadsChecker(() => now, report);
  const read = { node: 1, client: addressOf("client", 101), query: value("q") };
  reads.chosen(1);
  now += 1000;
  reads.arrives(read, 0);
  reads.arrives(read, 50_000);
  reads.answers(read, 0);
  expect(messages()).toBe("");
});

test("no call may fail in a mild run", () => {
  const { report, messages } = cluster();
  const history = new History(() => 0);
  history.invoke(history.newProcess(), "get", "a", null).ok("x");
  checkAvailable(history.events, report);
  history.invoke(history.newProcess(), "put", "a", "y").info();
  checkAvailable(history.events, report);
  expect(messages()).toMatch(/^a call of put fails/);
});

test.each([
  [false, 0, /the next slot was chosen/],
  [true, 0, /^$/],
  [true, 1, /the next slot was chosen/],
])("a read lacks a chosen slot; at the commit point: %s, known slots: %d", (isAtCommitPoint, known, message) => {
  const { report, messages } = cluster();
  let now = 1000;
  const reads = new StaleReadsChecker(() => now, report);
  const read = { node: 1, client: addressOf("client", 101), query: value("q") };
  reads.chosen(1);
  reads.known(known);
  now += 1000;
  if (isAtCommitPoint) reads.usesCommitPoint(read);
  reads.arrives(read, 0);
  reads.answers(read, 0);
  expect(messages()).toMatch(message);
});
