/**
 * The rules that every state of a small cluster must keep: in each slot at most one value is chosen, and learners learn
 * only chosen values, slot after slot.
 */
import { nodeOf } from "@synod/protocol";
import { countAcceptors, isPhase2Quorum, noAcceptors, withAcceptor, type AcceptorSet } from "@synod/protocol/internal";
import { isFast } from "@synod/protocol/internal/fast";
import type { Learned, SmallCluster, SmallQuorums, Vote } from "./small-cluster.ts";

export interface Choice extends Learned {
  readonly ballot: number;
}

interface Proposal extends Choice {
  readonly voters: AcceptorSet;
}

/**
 * What these votes have chosen. *Paxos Made Simple* §2.2: a quorum has voted for one value in one ballot.
 *
 * @param membersOf see `SmallCluster`
 */
export function chosenBy(
  votes: readonly Vote[],
  quorums: SmallQuorums,
  membersOf?: SmallCluster<never, never, never>["membersOf"],
): readonly Choice[] {
  if (membersOf === undefined) return choicesIn(votes, quorums);
  const slots = [...new Set(votes.map(({ slot }) => slot))].sort((one, other) => one - other);
  return slots.reduce<readonly Choice[]>((chosen, slot) => {
    const members = membersOf(slot, chosen);
    const counted = votes.filter((vote) => vote.slot === slot && members.includes(nodeOf(vote.acceptor)));
    return [...chosen, ...choicesIn(counted, quorums)];
  }, []);
}

function choicesIn(votes: readonly Vote[], quorums: SmallQuorums): readonly Choice[] {
  return proposalsIn(votes)
    .filter(({ ballot, voters }) =>
      quorums.fast !== undefined && isFast(ballot)
        ? countAcceptors(voters) >= quorums.fast
        : isPhase2Quorum(quorums, voters),
    )
    .map(({ slot, ballot, value }) => ({ slot, ballot, value }));
}

function proposalsIn(votes: readonly Vote[]): readonly Proposal[] {
  const proposals = new Map<string, Proposal>();
  for (const { acceptor, slot, ballot, value } of votes) {
    const key = JSON.stringify([slot, ballot, value]);
    const voters = withAcceptor(proposals.get(key)?.voters ?? noAcceptors, nodeOf(acceptor));
    proposals.set(key, { slot, ballot, value, voters });
  }
  return [...proposals.values()];
}

/** The rule that is broken if all of these values are chosen; undefined when none is. */
export function rulingOn(chosen: readonly Choice[], showSlot = usualSlot): string | undefined {
  for (const [index, choice] of chosen.entries()) {
    const { slot, value } = choice;
    const other = chosen.slice(index + 1).find((each) => each.slot === slot && each.value !== value);
    if (other === undefined) continue;
    return `two values are chosen${showSlot(slot)}: ${showChoice(choice)}, and ${showChoice(other)}`;
  }
  return undefined;
}

function usualSlot(slot: number): string {
  return slot === 0 ? "" : ` in slot ${slot}`;
}

function showChoice({ ballot, value }: Choice): string {
  return ballot === 0 ? value : `${value} in ballot ${ballot}`;
}

export function isAmong(chosen: readonly Choice[], { slot, value }: Learned): boolean {
  return chosen.some((each) => each.slot === slot && each.value === value);
}

/** The rule that a learner breaks. */
export function wronglyLearned(learner: string, { slot, value }: Learned): string {
  return `${learner} learns ${value}${slot === 0 ? "" : ` in slot ${slot}`}, which is not chosen`;
}

/** The rule that a learner breaks by the order in which it learns slots, where there are slots. */
export function wrongOrder(learner: string, last: number, learned: readonly Learned[]): string | undefined {
  const slots = learned.map(({ slot }) => slot).filter((slot) => slot > 0);
  const index = slots.findIndex((slot, at) => slot !== (slots[at - 1] ?? last) + 1);
  return index < 0 ? undefined : `${learner} learns slot ${slots[index]} after slot ${slots[index - 1] ?? last}`;
}
