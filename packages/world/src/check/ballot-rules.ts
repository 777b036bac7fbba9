/**
 * The kinds of ballots in a protocol: how many acceptors choose a value, which proposer owns a ballot, and what a vote
 * promises. In most protocols, all ballots are classic.
 */
import type { AcceptorSet, Ballot, QuorumSystem } from "@synod/protocol/internal";
import { ballotOwner, isPhase2Quorum } from "./quorums.ts";

export interface BallotRules {
  /** Whether some ballots are fast. */
  readonly hasFast: boolean;
  /** Whether these acceptors have chosen a value, if all of them have voted for it in this ballot. */
  isChosenBy(ballot: Ballot, voters: AcceptorSet): boolean;
  /**
   * Whether acceptors may vote for different values in this ballot: requests of clients, or values that they choose
   * themselves.
   */
  isFast(ballot: Ballot): boolean;
  /** Whether acceptors choose the value of this ballot from their votes in the previous one. */
  isPickedByAcceptors(ballot: Ballot): boolean;
  /** The proposer that owns a ballot. */
  ownerOf(ballot: Ballot): number;
  /** The ballot below which an acceptor must not vote any more, in any slot, after a vote in this ballot. */
  promiseOf(ballot: Ballot): Ballot;
}

/** Every ballot has one value, proposed by its owner, and a phase 2 quorum chooses it. */
export function classicBallots(quorums: QuorumSystem): BallotRules {
  return {
    hasFast: false,
    isChosenBy: (_ballot, voters) => isPhase2Quorum(quorums, voters),
    isFast: () => false,
    isPickedByAcceptors: () => false,
    ownerOf: (ballot) => ballotOwner(ballot, quorums.acceptors),
    promiseOf: (ballot) => ballot,
  };
}
