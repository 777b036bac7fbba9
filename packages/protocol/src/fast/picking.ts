/**
 * Which value may be proposed in a ballot, given the acceptors' reports about lower ballots: the rule of *Fast Paxos*
 * §3. Without fast ballots it equals P2c.
 */
import { noBallot, type Ballot } from "../ballot.ts";
import { countAcceptors, type AcceptorSet } from "../quorum.ts";
import { noOp, sameValue, type Value } from "../value.ts";
import { isFast } from "./ballots.ts";
import type { FastQuorums } from "./quorums.ts";

/** The last vote of an acceptor in a slot. */
export interface Report {
  readonly ballot: Ballot;
  readonly value: Value;
}

/** The number of acceptors that can choose a value in a ballot. */
export function quorumOf(quorums: FastQuorums, ballot: Ballot): number {
  return isFast(ballot) ? quorums.fast : quorums.phase2;
}

/** A value, and the number of acceptors that have voted for it. */
export interface Candidate {
  readonly value: Value;
  readonly votes: number;
}

/**
 * The value that a proposer, or a recovering acceptor, must propose in a slot. If it is free to choose and no acceptor
 * has voted, the value is a no-op.
 *
 * Let k be the highest ballot reported. A value v may have been chosen in k only if k has a quorum R such that every
 * member of R that answered has voted for v in k (O4). That is possible if v has at least as many votes as R has
 * members, not counting members that did not answer. The quorum rule allows at most one such v. If there is none, no
 * value has been or will be chosen in k or below, so any proposed value may be used: the one with the most votes.
 *
 * @param answered at least one whole phase 1 quorum
 * @param reports one report from each acceptor that has voted in the slot
 * @param isElsewhere whether another slot already has this value; such a value is picked only if the rule requires it
 */
export function valueToPick(
  quorums: FastQuorums,
  answered: AcceptorSet,
  reports: readonly Report[],
  isElsewhere: (value: Value) => boolean = () => false,
): Value {
  const highest = reports.reduce<Ballot>((most, { ballot }) => Math.max(most, ballot), noBallot);
  const candidates = candidatesOf(reports.filter(({ ballot }) => ballot === highest));
  const silent = quorums.acceptors - countAcceptors(answered);
  const bound = candidates.find(({ votes }) => votes + silent >= quorumOf(quorums, highest));
  if (bound !== undefined) return bound.value;
  const wanted = candidates.filter(({ value }) => !isElsewhere(value));
  return (favourite(wanted) ?? favourite(candidates))?.value ?? noOp;
}

/** The values with votes, and their numbers of votes. */
export function candidatesOf(reports: readonly Report[]): readonly Candidate[] {
  const candidates: { value: Value; votes: number }[] = [];
  for (const { value } of reports) {
    const same = candidates.find((candidate) => sameValue(candidate.value, value));
    if (same === undefined) candidates.push({ value, votes: 1 });
    else same.votes += 1;
  }
  return candidates;
}

/**
 * The candidate with the most votes. If several have the same number, the one with the smallest bytes, so that all
 * nodes with the same votes pick the same value.
 */
export function favourite(candidates: readonly Candidate[]): Candidate | undefined {
  return candidates.reduce<Candidate | undefined>((best, candidate) => {
    if (best === undefined || candidate.votes > best.votes) return candidate;
    return candidate.votes === best.votes && isBelow(candidate.value, best.value) ? candidate : best;
  }, undefined);
}

function isBelow(one: Value, other: Value): boolean {
  const length = Math.min(one.length, other.length);
  for (let at = 0; at < length; at++) {
    const left = one[at] ?? 0;
    const right = other[at] ?? 0;
    if (left !== right) return left < right;
  }
  return one.length < other.length;
}
