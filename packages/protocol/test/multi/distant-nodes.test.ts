/** Between distant nodes, a call does not wait for the round trip of an earlier one. */
import { describe, expect, test } from "vitest";
import { majority, membershipOf, newOutput, tickMilliseconds } from "../../src/internal.ts";
import { Changing } from "../../src/multi/changing.ts";
import { Transfer } from "../../src/multi/transfer.ts";
import { configurationOf, Learner, Proposer, type Read } from "../../src/multi/index.ts";
import { RoundTimes } from "../../src/multi/round-times.ts";
import { questions, takesIndex } from "../../src/multi/stale-reads.ts";
import { Pipeline } from "../../src/pipeline.ts";
import { elect } from "./leading.ts";
import { acceptor, client, flush, heartbeat, learner, promised, proposer, sentKind } from "./stage.ts";
import { step, text, tick, value } from "./stage.ts";

const three = configurationOf(3, { isThrifty: true, wakesFew: true });
const depths = [
  [0.3, 1],
  [3.5, 3],
  [50, 8],
] as const;
const ten = Array.from({ length: 10 }, (_, index) => index + 1);

describe("the depth of a pipeline", () => {
  const depthsAfter = (pipeline: Pipeline, atMs: number, tookMs: readonly number[]) =>
    tookMs.map((each) => (pipeline.answered(atMs - each, atMs), pipeline.depth));

  test("grows with each answer, and is halved by one that takes more than three times as long", () => {
    expect(depthsAfter(new Pipeline(), 1000, [5, 5, 15, 5, 5, 16, 16, 16, 5])).toEqual([2, 3, 4, 5, 5, 2, 1, 1, 2]);
  });

  test("follows longer round trips only if a whole period had no shorter one", () => {
    const pipeline = new Pipeline();
    expect(depthsAfter(pipeline, 1000, [2, 4, 4])).toEqual([2, 2, 2]);
    expect(depthsAfter(pipeline, 601_000, [6, 4])).toEqual([2, 2]);
    expect(depthsAfter(pipeline, 1_201_000, [6, 6, 6])).toEqual([3, 4, 4]);
  });
});

test("a round is measured although later ones are always under way", () => {
  let ticks = 0;
  const times = new RoundTimes(() => ticks++);
  for (const round of [1, 2]) times.sends(round);
  times.confirmed(1);
  expect(times.pipeline.depth).toBe(2);
});

describe("a leader", () => {
  function acknowledge(role: Proposer, round: number) {
    const ack = { kind: "HeartbeatAck", ballot: 1, round, chosenThrough: 0, missingThrough: 0 } as const;
    return [1, 2].flatMap((node) => sentKind(step(role, acceptor(node), ack), "ReadAt"));
  }
  function leaderAt(roundTripMs: number): Proposer {
    let nowMs = 0;
    const role = new Proposer(three, 1, () => 0, { clock: () => nowMs / tickMilliseconds });
    elect(role, three);
    for (const node of [1, 2]) step(role, acceptor(node), promised(1, 1));
    for (const round of ten) {
      // The first round belongs to the election.
      if (round > 1) read(role, 0);
      nowMs += roundTripMs;
      acknowledge(role, round);
    }
    return role;
  }
  function write(role: Proposer, sequence: number): boolean {
    step(role, client(1), { kind: "Request", sequence, command: value("a") });
    return sentKind(flush(role), "Accept").length > 0;
  }
  function read(role: Proposer, sequence: number): boolean {
    step(role, client(1), { kind: "Read", sequence, learner: 1, query: value(`${sequence}`) });
    return sentKind(flush(role), "Heartbeat").length > 0;
  }

  test.for(depths)("with a round trip of %s ms has %i slots, and as many heartbeats, under way", ([ms, depth]) => {
    const role = leaderAt(ms);
    expect(ten.filter((sequence) => write(role, sequence))).toHaveLength(depth);
    expect(ten.filter((sequence) => read(role, sequence))).toHaveLength(depth);
  });

  test("confirms with each heartbeat only the reads before it, which see the requests before them", () => {
    const role = leaderAt(50);
    write(role, 1);
    for (const sequence of [1, 2, 3]) read(role, sequence);
    expect(acknowledge(role, ten.length + 2).map(({ query, slot }) => `${text(query)} at ${slot}`)).toEqual([
      "1 at 1",
      "2 at 1",
    ]);
  });

  test("tells waiting clients of a commit although later slots are in flight", () => {
    const role = leaderAt(50);
    const query = value("the mark");
    step(role, learner(3), { kind: "Read", sequence: questions.takesIndex, learner: 3, query });
    for (const sequence of [1, 2]) write(role, sequence);
    for (const node of [1, 2]) step(role, acceptor(node), { kind: "Accepted", ballot: 1, slot: 1 });
    expect(flush(role).send).toMatchObject([{ to: acceptor(3), message: { kind: "Heartbeat", commitPoint: 1 } }]);
  });
});

describe("a follower", () => {
  function followerAt(roundTripMs: number) {
    let nowMs = 0;
    const role = new Learner(three, 2, { clock: () => nowMs / tickMilliseconds, random: Math.random });
    step(role, proposer(1), heartbeat(1, 0));
    /** Returns the questions to the leader. */
    const read = (sequence: number, staleMs = 0): readonly Read[] => {
      nowMs += 0.1;
      step(role, client(1), { kind: "StaleRead", sequence, staleMs, query: value(`${sequence}`) });
      return sentKind(flush(role), "Read");
    };
    /** Returns the reads that are answered. */
    const answer = ({ query }: Read): string => {
      nowMs += roundTripMs;
      const { deliver } = step(role, acceptor(2), { kind: "ReadAt", slot: 0, client: learner(2), query });
      return deliver.map((each) => text(Object(each).query)).join();
    };
    for (const _ of ten) read(0).forEach(answer);
    return { role, read, answer };
  }

  test.for(depths)("with a round trip of %s ms has %i questions under way", ([ms, depth]) => {
    const { read } = followerAt(ms);
    expect(ten.flatMap((sequence) => read(sequence))).toHaveLength(depth);
  });

  test("answers only the reads that came before a question, also if the answers overtake each other", () => {
    const { role, read, answer } = followerAt(50);
    const [first, second, third] = [1, 2, 3].flatMap((sequence) => read(sequence)) as [Read, Read, Read];
    expect([answer(second), answer(first), flush(role).send]).toEqual(["1,2", "", []]);
    expect(answer(third)).toBe("3");
  });

  test("does not ask again if a question under way is recent enough", () => {
    const { read } = followerAt(50);
    expect(ten.flatMap((sequence) => read(sequence, 20))).toHaveLength(1);
  });

  test("needs one repeated question for all that were lost", () => {
    const { role, read, answer } = followerAt(50);
    for (const sequence of [1, 2, 3]) read(sequence);
    const repeated = Array.from({ length: three.timing.retryTicks }, () => sentKind(tick(role), "Read")).flat();
    expect([repeated.map(takesIndex), repeated.map(answer)]).toEqual([[false], ["1,2,3"]]);
  });
});

const { electionTicks } = three.timing;
const ack = { kind: "HeartbeatAck", ballot: 1, missingThrough: 0 } as const;

test.each([
  [600, true],
  [3000, false],
])("under load, a joining node that stays %i ms behind becomes a member: %s", (behindMs, isReady) => {
  const changing = new Changing({ add: 4, remove: 0 }, membershipOf([1, 2, 3, 4], majority(4)));
  const slotsPerTick = 20;
  const nearSlots = 64;
  const ready = Array.from({ length: 50 * electionTicks }, (_, round) => {
    const commitPoint = round * slotsPerTick;
    if (changing.isReadyToCheck(commitPoint, nearSlots)) changing.beginCheck(round, commitPoint);
    for (const node of [1, 2, 3]) changing.hears(node, { ...ack, round, chosenThrough: commitPoint });
    const earlier = Math.max(0, round - behindMs / tickMilliseconds);
    if (earlier > 0) changing.hears(4, { ...ack, round: earlier, chosenThrough: earlier * slotsPerTick });
    changing.tick(electionTicks, commitPoint, nearSlots);
    return changing.readyAt(commitPoint, nearSlots) !== undefined;
  });
  expect(ready.includes(true)).toBe(isReady);
});

test.each([
  ["is near", 1, electionTicks],
  ["is 300 ms away", 30, 90],
  ["is very far away", 1000, 5 * electionTicks],
  ["does not answer", Infinity, electionTicks],
])("a transfer waits for a successor that %s", (_, tripTicks, wantedTicks) => {
  const transfer = new Transfer(three, 1, 2);
  const leader = { commitPoint: 9, answerTicks: electionTicks, window: { size: 0 }, members: { mayChange: true } };
  let ticks = 0;
  for (; transfer.tick({ ...leader, reads: { lastRound: 5000 + ticks } }, newOutput()); ticks++) {
    if (tripTicks < Infinity) transfer.hears(2, { ...ack, round: 5002 + ticks - tripTicks, chosenThrough: 0 });
  }
  expect(ticks).toBe(wantedTicks);
});
