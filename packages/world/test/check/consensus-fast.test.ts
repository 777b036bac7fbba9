/**
 * The checker of consensus with ballots that have more than one value: calls that follow the rules, and calls that break
 * them.
 */
import { expect, test } from "vitest";
import * as fast from "@synod/protocol/internal/fast";
import { AskedValues } from "../../src/check/asked.ts";
import { ConsensusChecker } from "../../src/check/consensus.ts";
import { fastBallots } from "../../src/protocols/fast/fast.ts";
import { newReports, value, type Reported } from "./reports.ts";

const a = value("a");
const b = value("b");
/** Terms 1 and 2 of four proposers: fast ballots with either recovery, and the classic ballots after them. */
const one = { fast: 5, recovery: 6, byAcceptors: 7, picked: 8, last: 9 };
const two = 10;

class Stage {
  readonly reports: readonly Reported[];
  readonly checker: ConsensusChecker;

  constructor() {
    const { reports, report } = newReports();
    const asked = new AskedValues();
    for (const each of [a, b]) asked.asks(each);
    const quorums = fast.fastMajority(4);
    this.reports = reports;
    this.checker = new ConsensusChecker(quorums, report, asked, fastBallots(quorums));
  }

  promise(ballot: number, ...acceptors: readonly number[]): this {
    for (const acceptor of acceptors) this.checker.durablePromise(acceptor, ballot);
    return this;
  }

  accept(ballot: number, what: Uint8Array, ...acceptors: readonly number[]): this {
    for (const acceptor of acceptors) this.checker.durableVote(acceptor, ballot, 1, what);
    return this;
  }

  get broken(): readonly string[] {
    return this.reports.map(({ checker }) => checker);
  }
}

/** The leader of term 1 has opened all slots in its first ballot. */
function opened(ballot = one.fast): Stage {
  const stage = new Stage().promise(ballot, 1, 2, 3);
  stage.checker.opens(ballot, 1);
  return stage;
}

test("in a fast ballot, acceptors vote for requests of clients, and three equal votes choose a value", () => {
  const stage = opened().accept(one.fast, b, 4).accept(one.fast, a, 1, 2);
  expect(stage.checker.chosen(1)).toBeUndefined();
  stage.accept(one.fast, a, 3);
  expect(stage.checker.chosen(1)).toEqual(a);
  expect(stage.broken).toEqual([]);
});

test("votes for two values do not count together", () => {
  const stage = opened().accept(one.fast, a, 1, 2).accept(one.fast, b, 3, 4);
  expect(stage.checker.chosen(1)).toBeUndefined();
  stage.checker.learns("learner 1", 1, a);
  expect(stage.broken).toEqual(["learning"]);
});

test("a vote before Any, or for a value that no client requested, breaks a rule", () => {
  expect(new Stage().promise(one.fast, 1, 2, 3).accept(one.fast, a, 1).broken).toEqual(["validity"]);
  expect(opened().accept(one.fast, value("c"), 1).broken).toEqual(["validity"]);
});

test("an acceptor may vote only once for a slot in a ballot", () => {
  expect(opened().accept(one.fast, a, 1).accept(one.fast, a, 1).broken).toEqual([]);
  expect(opened().accept(one.fast, a, 1).accept(one.fast, b, 1).broken).toEqual(["votes"]);
});

test("an acceptor may report only its own vote", () => {
  const stage = opened().accept(one.fast, a, 1).accept(one.fast, b, 2);
  stage.checker.tells(1, one.fast, 1, a);
  expect(stage.broken).toEqual([]);
  stage.checker.tells(1, one.fast, 1, b);
  expect(stage.broken).toEqual(["reports"]);
});

test("after a collision, the next ballot may have either value", () => {
  for (const picked of [a, b]) {
    const stage = opened().accept(one.fast, a, 1, 2).accept(one.fast, b, 3, 4);
    stage.checker.proposes(one.recovery, 1, picked);
    expect(stage.broken).toEqual([]);
  }
  // Acceptor 4 may still vote for a.
  const early = opened().accept(one.fast, a, 1, 2).accept(one.fast, b, 3);
  early.checker.proposes(one.recovery, 1, b);
  expect(early.broken).toEqual(["p2c"]);
});

test("acceptors that recover without the leader may pick only values that a leader could propose", () => {
  const split = opened(one.byAcceptors).accept(one.byAcceptors, a, 1, 2).accept(one.byAcceptors, b, 3, 4);
  expect(split.accept(one.picked, b, 1, 2, 3).broken).toEqual([]);
  expect(split.checker.chosen(1)).toEqual(b);
  const early = opened(one.byAcceptors).accept(one.byAcceptors, a, 1, 2).accept(one.byAcceptors, b, 3);
  expect(early.accept(one.picked, b, 3).broken).toEqual(["p2c"]);
});

test("a new leader must not open a slot in which a value may be chosen", () => {
  const stage = opened().accept(one.fast, a, 1, 2).accept(one.fast, b, 3).promise(two, 1, 2, 3);
  stage.checker.opens(two, 2);
  expect(stage.broken).toEqual([]);
  stage.checker.opens(two, 1);
  expect(stage.broken).toEqual(["p2c"]);
  const settled = opened().accept(one.fast, a, 1, 2).accept(one.fast, b, 3).promise(two, 1, 2, 3, 4);
  settled.checker.opens(two, 1);
  expect(settled.broken).toEqual([]);
});

test("without a phase 1 quorum, a leader may neither propose nor open slots", () => {
  const stage = new Stage().promise(one.fast, 1, 2);
  stage.checker.opens(one.fast, 1);
  expect(stage.broken).toEqual(["p2c"]);
  const other = new Stage().promise(one.last, 1, 2);
  other.checker.proposes(one.last, 1, a);
  expect(other.broken).toEqual(["p2c"]);
});

test("a vote for a slot binds the acceptor in other slots only to its term", () => {
  const stage = opened().accept(one.fast, a, 1, 2).accept(one.fast, b, 3, 4);
  stage.checker.proposes(one.recovery, 1, a);
  stage.accept(one.recovery, a, 1);
  stage.checker.durableVote(1, one.fast, 2, b);
  expect(stage.broken).toEqual([]);
  stage.accept(one.fast, a, 1);
  expect(stage.broken).toEqual([]);
  const left = opened().promise(two, 1);
  left.checker.durableVote(1, one.fast, 2, b);
  expect(left.broken).toEqual(["promises"]);
});
