/**
 * Determines the votes of the acceptors and the chosen values. A value is chosen when a quorum has accepted it in one
 * ballot (Paxos Made Simple §2.1), even if no learner knows it, and even if a disk is lost later.
 */
import { isFast } from "@synod/protocol/internal/fast";
import type { Moment, QuorumSizes, Seen } from "../watching/spectator.ts";

/** A proposal that an acceptor has accepted. Ours is "vote", the paper's "accept". */
export interface Vote {
  /** 0 for protocols that choose a single value. In Paxos Commit, the participant whose vote is decided. */
  readonly slot: number;
  readonly ballot: number;
  readonly value: string;
  /** Whether a crash would leave it on the disk. */
  readonly isDurable: boolean;
}

/** A value that was chosen: when its quorum was complete, and by which acceptors. */
export interface Choice extends Omit<Vote, "isDurable"> {
  readonly at: number;
  readonly by: readonly string[];
}

/**
 * The kind of the log entry that contains a vote; by default "Accept". In byzantine, a ballot counts as accepted when
 * it is certified.
 */
const voteKinds: Readonly<Partial<Record<string, string>>> = { fast: "Accepted", byzantine: "Certified" };

/** In these protocols, an acceptor does not store a single value for a slot. */
const withoutVotes = new Set(["generalized", "derecho"]);

/** The votes on an acceptor's disk, in the order of voting. */
export function votesOf(protocol: string, { disk }: Pick<Seen, "disk">): readonly Vote[] {
  if (withoutVotes.has(protocol)) return [];
  const kind = voteKinds[protocol] ?? "Accept";
  return disk.flatMap(({ entry, isDurable }): readonly Vote[] => {
    const { ballot, slot = 0, value, votes } = entry;
    if (entry.kind !== kind || typeof ballot !== "number") return [];
    if (Array.isArray(votes)) return commitVotes(votes, ballot, isDurable);
    const voted = typeof value === "string" ? value : proposedIn(disk, ballot, slot);
    return voted === undefined ? [] : [{ slot: Number(slot), ballot, value: voted, isDurable }];
  });
}

/**
 * In Paxos Commit, one message may contain the votes for several participants, each with whether that participant is
 * prepared.
 */
function commitVotes(votes: readonly unknown[], ballot: number, isDurable: boolean): readonly Vote[] {
  return (votes as readonly { readonly participant: number; readonly prepared: boolean }[]).map(
    ({ participant, prepared }) => ({ slot: participant, ballot, value: prepared ? "yes" : "no", isDurable }),
  );
}

/** A certificate names the ballot and the slot; the value came before it. */
function proposedIn(disk: Seen["disk"], ballot: number, slot: unknown): string | undefined {
  const proposal = disk.findLast(
    ({ entry }) => entry.kind === "Accept" && entry["ballot"] === ballot && entry["slot"] === slot,
  );
  const value = proposal?.entry["value"];
  return typeof value === "string" ? value : undefined;
}

/** How many acceptors choose a value in a ballot. */
export function neededIn(ballot: number, { phase2, fast }: QuorumSizes): number {
  return fast !== undefined && isFast(ballot) ? fast : phase2;
}

/** A vote with its acceptor, and when it was on the disk. */
export interface TimedVote extends Omit<Vote, "isDurable"> {
  readonly at: number;
  readonly who: string;
}

/**
 * All votes in the order of time. Votes that are on a disk at the beginning are older than the play.
 *
 * @param liars the time at which each acceptor began to lie; after that, its disk does not show what it reports to
 *   others
 */
export function castVotes(
  protocol: string,
  moments: readonly Moment[],
  liars: ReadonlyMap<string, number>,
): readonly TimedVote[] {
  const known = new Set<string>();
  const counted = new Set<unknown>();
  return moments.flatMap((moment, at) =>
    [...moment].flatMap(([who, seen]): readonly TimedVote[] => {
      const last = seen.disk.at(-1)?.entry;
      if (!who.startsWith("acceptor") || counted.has(last) || at >= (liars.get(who) ?? Infinity)) return [];
      if (seen.disk.every(({ isDurable }) => isDurable)) counted.add(last);
      return votesOf(protocol, seen).flatMap(({ slot, ballot, value, isDurable }) => {
        const key = JSON.stringify([who, slot, ballot, value]);
        if (!isDurable || known.has(key)) return [];
        known.add(key);
        return [{ at, who, slot, ballot, value }];
      });
    }),
  );
}

/** All chosen values in the order of time. A value stays chosen even if a disk with a vote is lost later. */
export function choicesOf(votes: readonly TimedVote[], quorums: QuorumSizes | undefined): readonly Choice[] {
  if (quorums === undefined) return [];
  const proposals = new Map<string, TimedVote[]>();
  for (const vote of votes) {
    const key = JSON.stringify([vote.slot, vote.ballot, vote.value]);
    proposals.set(key, [...(proposals.get(key) ?? []), vote]);
  }
  const choices = [...proposals.values()].flatMap((same): readonly Choice[] => {
    const last = same[neededIn(same[0]?.ballot ?? 0, quorums) - 1];
    if (last === undefined) return [];
    const { at, slot, ballot, value } = last;
    return [{ at, slot, ballot, value, by: same.filter((vote) => vote.at <= at).map(({ who }) => who) }];
  });
  return choices.sort((one, other) => one.at - other.at);
}
