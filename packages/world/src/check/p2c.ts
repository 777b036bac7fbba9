/**
 * P2c of *Paxos Made Simple* §2.2, for an observer that sees all acceptors: "For any v and n, if a proposal with value
 * v and number n is issued, then there is a set S consisting of a majority of acceptors such that either (a) no
 * acceptor in S has accepted any proposal numbered less than n, or (b) v is the value of the highest-numbered proposal
 * among all proposals numbered less than n accepted by the acceptors in S." S may be any phase 1 quorum.
 */
import type { AcceptorSet, Ballot, Value } from "@synod/protocol/internal";
import { noAcceptors } from "./quorums.ts";
import { sameValue } from "./values.ts";

/** A value that was accepted in a ballot, and its acceptors. */
export interface Vote {
  readonly value: Value;
  acceptors: AcceptorSet;
}

/**
 * Whether a phase 1 quorum among the acceptors that have promised a ballot allows a proposer to propose a value.
 * Instead of every possible set, this tries the largest one for each possible highest ballot: all acceptors that have
 * accepted nothing above it.
 *
 * @param isQuorum whether acceptors are a phase 1 quorum of the slot
 * @param votes the votes of one slot, one for each ballot
 * @returns undefined when there is such a quorum; otherwise a description of what is missing
 */
export function mayPropose(
  isQuorum: (acceptors: AcceptorSet) => boolean,
  votes: ReadonlyMap<Ballot, readonly Vote[]>,
  promised: AcceptorSet,
  ballot: Ballot,
  value: Value,
): undefined | "no quorum" | "other value" {
  if (!isQuorum(promised)) return "no quorum";
  const below = [...votes].filter(([number]) => number < ballot).sort(([one], [other]) => other - one);
  let set = promised;
  for (const vote of below.flatMap(([, each]) => each)) {
    if ((vote.acceptors & set) === noAcceptors) continue;
    if (sameValue(vote.value, value)) return undefined;
    // If the acceptors of this vote are left out, the highest ballot is a lower one.
    set &= ~vote.acceptors;
    if (!isQuorum(set)) return "other value";
  }
  return undefined;
}
