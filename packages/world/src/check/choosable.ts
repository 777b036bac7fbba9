/**
 * Checks the purpose of P2c for ballots that may have several values (*Fast Paxos* §2, condition CP). When a value is
 * proposed in a ballot, no other value may have been chosen in a lower ballot, or still become chosen there. This can
 * be decided from the disks of all acceptors.
 */
import type { AcceptorSet, Ballot, QuorumSystem, Value } from "@synod/protocol/internal";
import type { AcceptorRecord } from "./acceptor-record.ts";
import type { BallotRules } from "./ballot-rules.ts";
import type { Vote } from "./p2c.ts";
import { hasAcceptor, isPhase1Quorum, noAcceptors, withAcceptor } from "./quorums.ts";
import { sameValue } from "./values.ts";

/** One slot, according to the disks of all acceptors. */
export interface SlotView {
  readonly slot: number;
  readonly votes: ReadonlyMap<Ballot, readonly Vote[]>;
  readonly recordOf: (acceptor: number) => AcceptorRecord;
}

/**
 * A value that is chosen in a ballot below this one, or may still become chosen; undefined when there is none.
 *
 * @param except the proposed value, which may be chosen; undefined when acceptors may vote for anything
 */
export function choosableBelow(
  quorums: QuorumSystem,
  rules: BallotRules,
  view: SlotView,
  ballot: Ballot,
  except: Value | undefined,
): { readonly ballot: Ballot; readonly value: Value } | undefined {
  for (const [below, votes] of view.votes) {
    if (below >= ballot) continue;
    const undecided = acceptorsThat(quorums, (acceptor) => mayStillVote(view, acceptor, below));
    for (const { value, acceptors } of votes) {
      if (except !== undefined && sameValue(value, except)) continue;
      if (rules.isChosenBy(below, acceptors | undecided)) return { ballot: below, value };
    }
  }
  return undefined;
}

/** Whether a phase 1 quorum will not vote in earlier terms any more, in this slot. */
export function hasPhase1Quorum(quorums: QuorumSystem, rules: BallotRules, view: SlotView, ballot: Ballot): boolean {
  const least = rules.promiseOf(ballot);
  const done = acceptorsThat(quorums, (acceptor) => {
    const record = view.recordOf(acceptor);
    return record.durableBallot >= least || record.highestVote(view.slot, Infinity) >= least;
  });
  return isPhase1Quorum(quorums, done);
}

/** Whether an acceptor has not voted in this ballot or a higher one, and has promised nothing higher. */
function mayStillVote({ slot, recordOf }: SlotView, acceptor: number, ballot: Ballot): boolean {
  const record = recordOf(acceptor);
  return record.durableBallot <= ballot && record.highestVote(slot, Infinity) < ballot;
}

function acceptorsThat(quorums: QuorumSystem, holds: (acceptor: number) => boolean): AcceptorSet {
  let set = noAcceptors;
  for (let acceptor = 1; acceptor <= quorums.acceptors; acceptor++) {
    if (holds(acceptor)) set = withAcceptor(set, acceptor);
  }
  return set;
}

/** The values for which an acceptor has voted in a ballot. More than one breaks the rules of every Paxos protocol. */
export function votesOf(votes: readonly Vote[] | undefined, acceptor: number): readonly Value[] {
  return (votes ?? []).flatMap(({ value, acceptors }) => (hasAcceptor(acceptors, acceptor) ? [value] : []));
}
