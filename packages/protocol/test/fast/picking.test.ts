/** Compares the rule for picking a value with every possible vote of the acceptors that did not answer. */
import { describe, expect, test } from "vitest";
import { countAcceptors, hasAcceptor, noAcceptors, noOp, sameValue, withAcceptor } from "../../src/internal.ts";
import { fastQuorums, quorumOf, valueToPick, type FastQuorums } from "../../src/fast/internal.ts";

const v = Uint8Array.of(1);
const w = Uint8Array.of(2);
const fastBallot = 10;
const classicBallot = 11;
const lower = 5;
type Cast = { readonly ballot: number; readonly value: Uint8Array } | undefined;

const systems: readonly FastQuorums[] = [
  fastQuorums(3, 2, 2, 3),
  fastQuorums(4, 3, 3, 3),
  fastQuorums(4, 2, 3, 4),
  fastQuorums(5, 3, 3, 4),
  fastQuorums(5, 5, 1, 3),
];

/** All possible votes of this many acceptors. */
function* allVotes(acceptors: number, casts: readonly Cast[]): Generator<readonly Cast[]> {
  if (acceptors === 0) return yield [];
  for (const before of allVotes(acceptors - 1, casts)) for (const cast of casts) yield [...before, cast];
}

/** Whether a value has a quorum in a ballot. */
function isChosen(quorums: FastQuorums, votes: readonly Cast[], ballot: number, value: Uint8Array): boolean {
  const voters = votes.filter((cast) => cast?.ballot === ballot && sameValue(cast.value, value));
  return voters.length >= quorumOf(quorums, ballot);
}

/** The value that the rule picks for each phase 1 quorum. */
function* picks(quorums: FastQuorums, votes: readonly Cast[]): Generator<Uint8Array> {
  for (let set = noAcceptors; set < 2 ** quorums.acceptors; set++) {
    if (countAcceptors(set) < quorums.phase1) continue;
    yield valueToPick(
      quorums,
      set,
      votes.flatMap((cast, index) => (cast !== undefined && hasAcceptor(set, index + 1) ? [cast] : [])),
    );
  }
}

describe.each(systems)("$acceptors acceptors, $phase1, $phase2 and $fast", (quorums) => {
  test("a value chosen in a fast ballot is picked for every quorum", () => {
    let chosen = 0;
    for (const votes of allVotes(quorums.acceptors, [
      undefined,
      { ballot: fastBallot, value: v },
      { ballot: fastBallot, value: w },
    ])) {
      for (const value of [v, w]) {
        if (!isChosen(quorums, votes, fastBallot, value)) continue;
        chosen += 1;
        for (const picked of picks(quorums, votes)) expect(picked).toEqual(value);
      }
    }
    expect(chosen).toBeGreaterThan(0);
  });

  test("a value chosen in a classic ballot is picked for every quorum, even if there are older votes", () => {
    let chosen = 0;
    for (const votes of allVotes(quorums.acceptors, [
      undefined,
      { ballot: lower, value: w },
      { ballot: classicBallot, value: v },
    ])) {
      if (!isChosen(quorums, votes, classicBallot, v)) continue;
      chosen += 1;
      for (const picked of picks(quorums, votes)) expect(picked).toEqual(v);
    }
    expect(chosen).toBeGreaterThan(0);
  });
});

test("a value that silent acceptors may have chosen is picked, even against the majority of the reports", () => {
  const quorums = fastQuorums(5, 3, 3, 4);
  const three = [1, 2, 3].reduce(withAcceptor, noAcceptors);
  const fast = (value: Uint8Array) => ({ ballot: fastBallot, value });
  // Together with the two silent acceptors, v may have four votes, and w only three.
  expect(valueToPick(quorums, three, [fast(v), fast(v), fast(w)])).toEqual(v);
  // No value can have been chosen, so any reported value may be picked.
  const four = withAcceptor(three, 4);
  expect(valueToPick(quorums, four, [fast(w), fast(w), fast(v), fast(v)])).toEqual(v);
  expect(valueToPick(quorums, four, [fast(w), fast(w), fast(v), fast(v)], (value) => sameValue(value, v))).toEqual(w);
  expect(valueToPick(quorums, four, [])).toEqual(noOp);
});

test("a value that may have been chosen is picked even if another slot has it, too", () => {
  const quorums = fastQuorums(4, 3, 3, 3);
  const three = [1, 2, 3].reduce(withAcceptor, noAcceptors);
  const reports = [v, v, w].map((value) => ({ ballot: fastBallot, value }));
  expect(valueToPick(quorums, three, reports, (value) => sameValue(value, v))).toEqual(v);
});
