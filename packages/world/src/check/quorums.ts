/**
 * The arithmetic of quorums and ballots for the checkers. The roles have their own, so that a mistake there cannot hide
 * itself.
 */
import type { AcceptorSet, Ballot, QuorumSystem } from "@synod/protocol/internal";

export const noAcceptors: AcceptorSet = 0;

export function withAcceptor(set: AcceptorSet, acceptor: number): AcceptorSet {
  return set | (1 << (acceptor - 1));
}

export function hasAcceptor(set: AcceptorSet, acceptor: number): boolean {
  return withAcceptor(set, acceptor) === set;
}

/** The total weight of the acceptors, numbered from 1, that count. Without weights, each weighs 1. */
export function weigh({ acceptors, weights }: QuorumSystem, counts: (acceptor: number) => boolean): number {
  let weight = 0;
  for (let acceptor = 1; acceptor <= acceptors; acceptor++)
    if (counts(acceptor)) weight += weights?.[acceptor - 1] ?? 1;
  return weight;
}

export function isPhase1Quorum(quorums: QuorumSystem, set: AcceptorSet): boolean {
  return weigh(quorums, (acceptor) => hasAcceptor(set, acceptor)) >= quorums.phase1;
}

export function isPhase2Quorum(quorums: QuorumSystem, set: AcceptorSet): boolean {
  return weigh(quorums, (acceptor) => hasAcceptor(set, acceptor)) >= quorums.phase2;
}

/** Proposer i of n owns the ballots i, i + n, i + 2n and so on (*Paxos Made Simple* §2.5). */
export function ballotOwner(ballot: Ballot, proposers: number): number {
  return ballot % proposers || proposers;
}
