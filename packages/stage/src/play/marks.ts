/**
 * Short labels for the state of a role, such as locked, in doubt, committed, or lying.
 */
import { liarsAt, type Film } from "./film.ts";
import type { Seen } from "../watching/spectator.ts";
import { votesOf } from "./votes.ts";

export interface Mark {
  readonly text: string;
  /** A shorter text for narrow places. */
  readonly short?: string;
  readonly tone: "promise" | "value" | "good" | "warning" | "alarm";
  /** The accepted value, if the mark is about one. */
  readonly value?: string;
  /** The state is not on disk yet, so a crash would remove it. */
  readonly isVolatile?: boolean;
}

/** The marks of a role that has this state; the most important one first. */
export function marksOf(
  film: Pick<Film, "play" | "twoFaced" | "moments" | "prologue" | "messages" | "lies" | "breach">,
  who: string,
  seen: Seen,
  unit: number,
): readonly Mark[] {
  const lie = film.twoFaced.findLast((each) => each.who === who && each.at <= unit);
  const isLiar = liarsAt(film, unit).includes(who);
  const told = lie ?? (isLiar ? { text: "told a lie", short: "lied" } : undefined);
  const lies: readonly Mark[] = told === undefined ? [] : [{ text: told.text, short: told.short, tone: "alarm" }];
  if (who.startsWith("participant")) return [...lies, ...ofParticipant(seen)];
  const { protocol } = film.play;
  // Once a rule is broken in a slot, the values of other slots would mislead.
  const torn = film.breach !== undefined && unit >= film.breach.at ? film.breach.slot : undefined;
  const known = seen.learned.find(({ slot }) => slot > 0 && slot === torn);
  if (known !== undefined) return [...lies, { text: `knows ${known.value}`, value: known.value, tone: "value" }];
  if (!who.startsWith("acceptor")) return lies;
  const vote = votesOf(protocol, seen).findLast(({ slot }) => torn === undefined || slot === torn);
  // Votes from before the scenario are not part of the play.
  const before = film.prologue > 0 ? film.moments[0]?.get(who) : undefined;
  const old = before && votesOf(protocol, before).at(-1);
  if (seen.disk.some(({ entry, isDurable }) => entry.kind === "Prepare" && !isDurable)) {
    return [...lies, { text: "promise not on disk yet", short: "not on disk yet", tone: "promise", isVolatile: true }];
  }
  if (vote === undefined || (old?.slot === vote.slot && old.ballot === vote.ballot)) return lies;
  const all = votesOf(protocol, seen).filter(({ ballot }) => ballot === vote.ballot);
  // In Paxos Commit, there is one vote for each participant.
  const values = protocol === "commit" ? all.map(({ value }) => value).join(", ") : vote.value;
  const { slot, ballot, value, isDurable } = vote;
  const place = protocol === "commit" || slot === 0 ? "" : `slot ${slot}: `;
  const text = `${place}${values} in ballot ${ballot}${isDurable ? "" : ", not on disk yet"}`;
  const short = `${values}, ${isDurable ? `b\u00a0${ballot}` : "not on disk"}`;
  return [...lies, { text, short, value, tone: "value", isVolatile: !isDurable }];
}

function ofParticipant({ state, status, disk }: Seen): readonly Mark[] {
  if (Number(status.inDoubt) > 0) return [{ text: "in doubt, locked", tone: "warning" }];
  // A crash removes the locks of transactions without a vote.
  if (Number(status.locks) > 0 && state !== "down") return [{ text: "locked", tone: "warning" }];
  const end = disk.findLast(({ entry }) => /^(Decision|Outcome)$/.test(entry.kind))?.entry;
  if (end === undefined) return [];
  return end["committed"] === true ? [{ text: "committed", tone: "good" }] : [{ text: "aborted", tone: "alarm" }];
}
