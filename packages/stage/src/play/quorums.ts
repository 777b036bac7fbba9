/**
 * The two quorums of Paxos at a moment: the acceptors whose promises a proposer uses, and those that have accepted a
 * value. The acceptors in both quorums are the reason why an old value must be kept.
 */
import type { TracedMessage } from "../trace/trace.ts";
import { concludeFrom, type Acceptance, type Promises, type Reported } from "./conclusion.ts";
import { liarsAt, type Film } from "./film.ts";
import type { QuorumSizes } from "../watching/spectator.ts";
import { concludeVotes } from "./votes-on-transaction.ts";
import { neededIn, votesOf, type Choice, type Vote } from "./votes.ts";

export interface Quorums {
  /** Undefined when no proposer has prepared a ballot above the accepted ones. */
  readonly promises: Promises | undefined;
  /** The values that are accepted in the slot of the last vote. There is only one unless a rule is broken. */
  readonly accepted: readonly Acceptance[];
  /** The acceptors that are in all of these quorums. */
  readonly shared: readonly string[];
  /** The conclusion in a few sentences; empty when there is none. */
  readonly conclusion: string;
}

type Shown = Pick<
  Film,
  "play" | "messages" | "moments" | "quorums" | "votes" | "choices" | "prologue" | "lies" | "cast" | "bug" | "breach"
>;

/** Returns undefined if the protocol has no votes on values, or if its quorums change. */
export function quorumsAt(film: Shown, unit: number): Quorums | undefined {
  const { quorums, choices, cast, play } = film;
  if (quorums === undefined) return undefined;
  const accepted = acceptedAt(film, unit, quorums);
  const newest = Math.max(0, ...accepted.map(({ ballot }) => ballot));
  const prepared = promisesAt(film, unit, quorums);
  const promises = prepared !== undefined && prepared.ballot > newest ? prepared : undefined;
  const sets = [...(promises === undefined ? [] : [promises]), ...accepted];
  const [first, ...others] = sets;
  const shared =
    others.length === 0 ? [] : (first?.by ?? []).filter((who) => others.every(({ by }) => by.includes(who)));
  const chosen = choices.filter(({ at }) => at <= unit);
  const named = (role: string): readonly string[] => cast.filter((who) => who.startsWith(role));
  const participants = named("participant").map((who) => Number(who.split(" ")[1]));
  const moment = film.moments[Math.min(unit, film.moments.length - 1)];
  const conclusion =
    play.protocol === "commit"
      ? concludeVotes({ promises, chosen, participants })
      : concludeFrom({
          protocol: play.protocol,
          promises,
          accepted,
          chosen,
          acceptors: named("acceptor"),
          liars: liarsAt(film, unit),
          hasBug: film.bug !== undefined,
          isBlank: (who) => votesOf(play.protocol, moment?.get(who) ?? { disk: [] }).length === 0,
          neededIn: (ballot) => neededIn(ballot, quorums),
        });
  return { promises, accepted, shared, conclusion };
}

/** The accepted values in the slot of the last vote: the chosen ones, or else those with votes in the newest ballot. */
function acceptedAt(film: Shown, unit: number, quorums: QuorumSizes): readonly Acceptance[] {
  const { play, moments, choices, prologue, breach, votes: cast } = film;
  // Votes from before the scenario are not part of the play.
  const before = prologue > 0 ? Math.max(-1, ...cast.filter(({ at }) => at === 0).map(({ slot }) => slot)) : -1;
  const last = cast.findLast(({ at, slot }) => at <= unit && slot > before);
  if (last === undefined) return [];
  // If there are votes in several slots, the one in which a value was just chosen is shown.
  const latest = choices.some(({ at }) => at === last.at) ? choices : cast;
  const torn = breach !== undefined && breach.at <= unit ? breach.slot : undefined;
  const slot = torn ?? Math.max(...latest.filter(({ at }) => at === last.at).map((vote) => vote.slot));
  const liars = liarsAt(film, unit);
  const votes = [...(moments[Math.min(unit, moments.length - 1)] ?? [])].flatMap(([who, seen]) =>
    who.startsWith("acceptor") && !liars.includes(who)
      ? votesOf(play.protocol, seen).flatMap((vote) => (vote.slot === slot ? [{ who, ...vote }] : []))
      : [],
  );
  // If a value was chosen twice, the last time counts.
  const chosen = choices.filter((each) => each.at <= unit && each.slot === slot);
  const values = new Map(chosen.map((each) => [each.value, each]));
  const newest = Math.max(0, ...votes.map(({ ballot }) => ballot));
  const proposed = new Map(votes.filter(({ ballot }) => ballot === newest).map((vote) => [vote.value, vote]));
  const isDecided = [...values.values()].some(({ ballot }) => ballot === newest);
  // In a fast ballot, some acceptors may have accepted another value than the chosen one.
  const open = isDecided ? [] : [...proposed.values()];
  const shown: readonly (Choice | Vote)[] = [
    ...[...values.values()].filter(({ value }) => isDecided || !proposed.has(value)),
    ...open,
  ];
  return shown.map((one): Acceptance => {
    const { ballot, value } = one;
    const supporters = votes.filter((vote) => vote.ballot === ballot && vote.value === value);
    const by = new Set([...("by" in one ? one.by : []), ...supporters.map(({ who }) => who)]);
    return { slot, ballot, value, by: [...by].sort(), needed: neededIn(ballot, quorums) };
  });
}

/** The newest ballot with promises, and the promises on which its proposer acts. */
function promisesAt({ messages, lies }: Shown, unit: number, { phase1 }: QuorumSizes): Promises | undefined {
  const sent = messages.filter(
    ({ kind, at, lost, to }) => kind === "Promised" && at <= unit && lost === undefined && to.startsWith("proposer"),
  );
  const ballot = Math.max(0, ...sent.map((message) => Number(message["ballot"])));
  if (ballot === 0) return undefined;
  const inOrder = sent
    .filter((message) => message["ballot"] === ballot)
    .toSorted((one, other) => arrivalOf(one) - arrivalOf(other));
  const first = new Map<string, TracedMessage>();
  for (const message of inOrder) {
    if (first.size < phase1 && !first.has(message.from)) first.set(message.from, message);
  }
  const proposer = inOrder[0]?.to ?? "";
  const proposal = messages.find(
    (message) => message.kind === "Accept" && message.from === proposer && message["ballot"] === ballot,
  );
  const proposed = proposal !== undefined && proposal.at <= unit ? proposal["value"] : undefined;
  return {
    proposer,
    ballot,
    by: [...first.keys()].sort(),
    liars: [...first].flatMap(([who, promise]) => (lies.has(messages.indexOf(promise)) ? [who] : [])),
    needed: phase1,
    fromSlot: Number(inOrder[0]?.["fromSlot"] ?? 0),
    ...reportsIn([...first.values()]),
    proposed: typeof proposed === "string" ? proposed : undefined,
  };
}

/** The values that acceptors report with their promises: those of the newest ballot in each slot, and older ones. */
function reportsIn(promises: readonly TracedMessage[]): Pick<Promises, "told" | "older"> {
  const reports = promises.flatMap((message) => reportsOf(message).map((report) => ({ ...report, who: message.from })));
  const newest = new Map<number, number>();
  for (const { slot, ballot } of reports) newest.set(slot, Math.max(ballot, newest.get(slot) ?? 0));
  const same = new Map<string, Reported>();
  for (const { slot, ballot, value, who } of reports) {
    const key = JSON.stringify([slot, ballot, value]);
    same.set(key, { slot, ballot, value, by: [...(same.get(key)?.by ?? []), who] });
  }
  const all = [...same.values()].sort((one, other) => one.slot - other.slot);
  const isNewest = ({ slot, ballot }: Reported): boolean => ballot === newest.get(slot);
  return { told: all.filter(isNewest), older: all.filter((each) => !isNewest(each)) };
}

function arrivalOf({ at, arrives = at + 1 }: TracedMessage): number {
  return arrives;
}

type Report = Pick<Vote, "slot" | "ballot" | "value">;

/** The accepted values that a promise contains. */
function reportsOf({ acceptedBallot, acceptedValue, accepted, votes }: TracedMessage): readonly Report[] {
  if (typeof acceptedValue === "string" && Number(acceptedBallot) > 0) {
    return [{ slot: 0, ballot: Number(acceptedBallot), value: acceptedValue }];
  }
  if (Array.isArray(accepted)) return (accepted as readonly Report[]).filter((row) => "value" in row);
  const onTransaction = Array.isArray(votes) ? (votes as readonly Partial<Record<string, unknown>>[]) : [];
  return onTransaction.flatMap(({ participant, ballot, prepared }) =>
    typeof prepared === "boolean"
      ? [{ slot: Number(participant), ballot: Number(ballot), value: prepared ? "yes" : "no" }]
      : [],
  );
}
