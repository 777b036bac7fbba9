/** The rules that every play must keep, and the reason why one was broken. */
import type { Breach } from "./camera.ts";
import type { Move, Play } from "./moves.ts";
import type { Chosen, Moment, QuorumSizes } from "../watching/spectator.ts";
import { inSlot, namesOf } from "./names.ts";
import { castVotes, choicesOf, type Choice } from "./votes.ts";

/** Only one value may be chosen. This is the purpose of consensus. */
export function twoValuesChosen(choices: readonly Choice[], play: Play, prologue: number): Breach | undefined {
  const first = new Map<number, Choice>();
  for (const choice of choices) {
    const before = first.get(choice.slot);
    if (before === undefined) first.set(choice.slot, choice);
    else if (before.value !== choice.value) {
      const cause = causeOf(play, prologue + choice.at, before);
      const message = `two values are chosen${inSlot(choice)}, ${before.value} and then ${choice.value}${cause}`;
      return { at: choice.at, slot: choice.slot, message };
    }
  }
  return undefined;
}

/** All that learners know, at each time. */
function* knowledgeIn(moments: readonly Moment[]): Iterable<Chosen & { readonly at: number; readonly who: string }> {
  for (const [at, moment] of moments.entries()) {
    for (const [who, { learned }] of moment) for (const chosen of learned) yield { ...chosen, at, who };
  }
}

/** No two learners may know different values for one slot. */
export function learnersDiffer(moments: readonly Moment[]): Breach | undefined {
  const firsts = new Map<number, Chosen & { readonly who: string }>();
  for (const { at, who, slot, value } of knowledgeIn(moments)) {
    const first = firsts.get(slot) ?? { who, slot, value };
    firsts.set(slot, first);
    if (first.value === value) continue;
    return { at, slot, message: `${first.who} knows ${first.value}${inSlot(first)}, and ${who} knows ${value}` };
  }
  return undefined;
}

/** A learner may learn only a chosen value. Here the disks of liars count, too, because a learner cannot tell them apart. */
export function learnedUnchosen(
  protocol: string,
  moments: readonly Moment[],
  quorums: QuorumSizes | undefined,
): Breach | undefined {
  if (quorums === undefined || !/^(basic|multi|fast)$/.test(protocol)) return undefined;
  const choices = choicesOf(castVotes(protocol, moments, new Map()), quorums);
  // The votes for slots from before the scenario may have left the logs.
  const before = Math.max(-1, ...[...knowledgeIn(moments.slice(0, 1))].map(({ slot }) => slot));
  for (const { at, who, slot, value } of knowledgeIn(moments)) {
    if (slot <= before || choices.some((each) => each.slot === slot && each.value === value && each.at <= at)) continue;
    return { at, slot, message: `${who} takes ${value} for chosen${inSlot({ slot })}, but no quorum has accepted it` };
  }
  return undefined;
}

const lostDisks = ["no disk", "one disk", "two disks", "three disks", "four disks", "five disks"];

/** The moves that can cause it. */
function causeOf({ moves }: Play, until: number, first: Choice): string {
  const done = moves.filter((move): move is Extract<Move, { who: string }> => "who" in move && move.at <= until);
  const rolesWith = (act: Move["act"]): readonly string[] => [
    ...new Set(done.filter((move) => move.act === act).map(({ who }) => who)),
  ];
  const nodeOf = (who: string): string => who.split(" ")[1] ?? "";
  const wiped = rolesWith("wipe").filter((who) =>
    first.by.some((voter) => voter === who || who === `node ${nodeOf(voter)}`),
  );
  const lost = new Set(wiped.map(nodeOf)).size;
  const stubborn = rolesWith("insist");
  const liars = rolesWith("lie");
  const causes = [
    ...(lost > 0 ? [`${lostDisks[lost] ?? `${lost} disks`} ${lost === 1 ? "was" : "were"} lost`] : []),
    ...(stubborn.length > 0 ? [`${namesOf(stubborn)} proposed a value of its own`] : []),
    ...(liars.length > 0 ? [`${namesOf(liars)} lied`] : []),
  ];
  return causes.length === 0 ? "" : `: ${causes.join(", and ")}`;
}

/** Checks that a transaction is committed at all participants or at none. */
export function halfCommitted(moments: readonly Moment[]): Breach | undefined {
  for (const [at, moment] of moments.entries()) {
    const ends = endsOf(moment);
    for (const [transaction, { committed, aborted }] of ends) {
      if (committed.length === 0 || aborted.length === 0) continue;
      const which = ends.size === 1 ? "the transaction" : `transaction ${transaction}`;
      return { at, message: `${namesOf(committed)} committed ${which}, and ${namesOf(aborted)} aborted it` };
    }
  }
  return undefined;
}

/** Checks that only the holder of a lock writes to the protected resource. */
export function overwritten(moments: readonly Moment[]): Breach | undefined {
  for (const [at, moment] of moments.entries()) {
    for (const { status } of moment.values()) {
      const { overwritten: lost, writer } = status;
      if (lost !== undefined) return { at, message: `client ${writer} overwrote ${lost} without holding the lock` };
    }
  }
  return undefined;
}

export interface End {
  readonly committed: string[];
  readonly aborted: string[];
}

/** The outcome of each transaction at each participant, according to the participants' disks. */
export function endsOf(moment: Moment): ReadonlyMap<number, End> {
  const ends = new Map<number, End>();
  for (const [who, { disk }] of moment) {
    if (!who.startsWith("participant")) continue;
    for (const { entry } of disk) {
      const { transaction, committed } = entry;
      if (!/^(Decision|Outcome)$/.test(entry.kind) || typeof transaction !== "number") continue;
      const end = ends.get(transaction) ?? { committed: [], aborted: [] };
      const list = committed === true ? end.committed : end.aborted;
      if (!list.includes(who)) list.push(who);
      ends.set(transaction, end);
    }
  }
  return ends;
}
