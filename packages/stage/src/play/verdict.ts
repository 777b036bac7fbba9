/** Describes the state of the play at a moment in one line. */
import { liarsAt, type Film } from "./film.ts";
import type { Operation } from "./history.ts";
import { endsOf } from "./rules.ts";
import type { Moment, Seen } from "../watching/spectator.ts";
import { capital, namesOf } from "./names.ts";

export interface Verdict {
  /** `open` means that the result is not certain yet. */
  readonly tone: "good" | "bad" | "open";
  readonly text: string;
}

export function verdictAt(film: Film, unit: number): Verdict {
  const { breach, moments, steps } = film;
  if (breach !== undefined && unit >= breach.at) return { tone: "bad", text: `${capital(breach.message)}.` };
  const isOver = unit >= (steps.at(-1) ?? 0);
  const moment = moments[Math.min(unit, moments.length - 1)] ?? new Map();
  // At the end, messages that are still on their way count as arrived.
  const until = isOver ? unit + 1 : unit;
  if ([...moment.keys()].some((who) => who.startsWith("participant"))) return ofTransaction(film, unit, isOver);
  if (film.play.protocol === "lock") return ofLock(film, unit);
  return film.play.protocol === "basic" ? ofDecree(film, until, isOver) : ofRequests(film, until, isOver);
}

function ofDecree(film: Film, unit: number, isOver: boolean): Verdict {
  const { choices, operations } = film;
  const choice = choices.findLast(({ at }) => at <= unit);
  if (choice === undefined) {
    const by = liarsAt(film, unit).some((who) => who.startsWith("acceptor")) ? " by honest acceptors" : "";
    return isOver
      ? { tone: "bad", text: `No value was chosen${by}.` }
      : { tone: "open", text: `No value is chosen${by} yet.` };
  }
  const told = new Set(operations.flatMap(({ client, answered = Infinity }) => (answered <= unit ? [client] : [])));
  const knowledge =
    told.size === 0 ? "but no client knows it" : `and ${namesOf([...told])} ${told.size === 1 ? "knows" : "know"} it`;
  return { tone: "good", text: `${choice.value} is chosen, ${knowledge}.` };
}

function ofRequests(film: Film, unit: number, isOver: boolean): Verdict {
  const { operations, isJudged, messages, lies } = film;
  const asked = operations.filter((each) => each.asked <= unit);
  const waiting = asked.filter(({ answered = Infinity }) => answered > unit);
  if (asked.length === 0) return ofMembers(film, unit);
  if (waiting.length > 0) {
    const clients = capital(namesOf(waiting.map(({ client }) => client)));
    const isOne = new Set(waiting.map(({ client }) => client)).size === 1;
    const isRefused = ({ client, asked: since }: Operation): boolean =>
      messages.some(({ kind, to, at }) => refusals.test(kind) && to === client && at >= since && at < unit);
    if (waiting.every(isRefused)) {
      const what = waiting.every(({ f }) => /^(read|get)$/.test(f)) ? "read" : "request";
      return { tone: "good", text: `${clients} got no answer to a ${what}, rather than a wrong one.` };
    }
    const text = isOver
      ? `${clients} got no answer, and ${isOne ? "has" : "have"} to ask again.`
      : `${clients} ${isOne ? "waits" : "wait"} for an answer.`;
    return { tone: "open", text };
  }
  const all =
    asked.length === 1
      ? "The request is answered"
      : `${asked.length === 2 ? "Both" : `All ${asked.length}`} requests are answered`;
  const liars = new Set([...lies].flatMap((index) => messages[index]?.from.replace(/^\S+/, "node") ?? []));
  const inSpite = liars.size === 0 ? "" : `, though ${namesOf([...liars])} lied`;
  const agreeing = isJudged && asked.length > 1 ? ", and no answer contradicts another" : inSpite;
  return { tone: "good", text: `${all}${agreeing}.` };
}

/** With these messages, a client learns that it gets no answer. */
const refusals = /^(NoQuorum|NotPrimary)$/;

/** Where no client has sent a command, it may be about the members. */
function ofMembers({ messages }: Film, unit: number): Verdict {
  const change = messages.findLast(({ kind, at }) => kind === "Reconfigure" && at <= unit);
  if (change === undefined) {
    // An explored run has requests, but no list of operations.
    const hasRequests = messages.some(({ kind, at }) => kind === "Request" && at <= unit);
    return { tone: "open", text: hasRequests ? "No rule is broken so far." : "No client has sent a command yet." };
  }
  const answer = messages.find(
    ({ kind, to, at }) => /^(Reconfigured|ChangeRefused)$/.test(kind) && to === change.from && at < unit,
  );
  if (answer === undefined) return { tone: "open", text: "The members have not changed yet." };
  return answer.kind === "Reconfigured"
    ? { tone: "good", text: "The members have changed." }
    : { tone: "good", text: "The change is refused, and the members stay as they were." };
}

function ofLock({ messages, moments }: Film, unit: number): Verdict {
  const refused = messages.find(({ kind, at }) => kind === "Refused" && at <= unit);
  if (refused !== undefined)
    return { tone: "good", text: `The storage refused ${refused.to}, whose lock had expired.` };
  const { is, token } = moments[Math.min(unit, moments.length - 1)]?.get("server 1")?.status ?? {};
  const [, holder] = /^held by (.*)$/.exec(String(is)) ?? [];
  if (holder !== undefined) return { tone: "good", text: `Only ${holder} holds the lock.` };
  return {
    tone: "open",
    text: Number(token) > 0 ? "The lock has expired: no client holds it." : "No client has the lock yet.",
  };
}

function ofTransaction(film: Film, unit: number, isOver: boolean): Verdict {
  const moment = film.moments[Math.min(unit, film.moments.length - 1)] ?? new Map();
  const all = [...moment].filter(([who]) => who.startsWith("participant"));
  // A participant that is down does not delay the others. It learns the outcome after its restart.
  const participants = all.filter(([, { state }]) => state !== "down");
  const inDoubt = inDoubtAt(moment);
  const [end] = [...endsOf(moment).values()].slice(-1);
  if (inDoubt.length > 0) {
    const is = inDoubt.length === 1 ? "is in doubt and keeps its" : "are in doubt and keep their";
    const isStuck = isBlocked(film, unit);
    const rest = isStuck ? ": the transaction is blocked" : "";
    return { tone: isStuck || isOver ? "bad" : "open", text: `${capital(namesOf(inDoubt))} ${is} keys locked${rest}.` };
  }
  if (end === undefined) return { tone: "open", text: "The transaction is not decided yet." };
  if (end.committed.length === 0)
    return { tone: "good", text: "The transaction is aborted, and no participant has committed it." };
  const isEverywhere = participants.every(([who]) => end.committed.includes(who));
  const those = participants.length === all.length ? "all participants" : "all participants that are up";
  const where = isEverywhere ? those : namesOf(end.committed);
  return { tone: isEverywhere ? "good" : "open", text: `The transaction is committed at ${where}.` };
}

function runningAt(moment: Moment, role: string): readonly (readonly [string, Seen])[] {
  return [...moment].filter(([who, { state }]) => who.startsWith(role) && state !== "down");
}

function inDoubtAt(moment: Moment): readonly string[] {
  return runningAt(moment, "participant").flatMap(([who, { status }]) => (Number(status.inDoubt) > 0 ? [who] : []));
}

/** Whether the participants stay in doubt until a missing role returns. A decision may be on its way already. */
function isBlocked(film: Film, unit: number): boolean {
  const [now, ...later] = film.moments.slice(Math.min(unit, film.moments.length - 1));
  if (now === undefined || !lacksRoles(film, now)) return false;
  const waiting = inDoubtAt(now);
  for (const moment of later) {
    if ([...moment].some(([who, { state }]) => state !== "down" && now.get(who)?.state === "down")) return true;
    if (waiting.some((who) => moment.get(who)?.state === "up" && !inDoubtAt(moment).includes(who))) return false;
  }
  return true;
}

/**
 * Whether the running roles cannot decide. In two-phase commit, a participant can end the transaction if it knows the
 * decision or has not voted. In three-phase commit, the participants can end it without the coordinator.
 */
function lacksRoles({ play, quorums }: Film, moment: Moment): boolean {
  const up = (role: string): number => runningAt(moment, role).length;
  if (play.protocol === "two-phase") return up("coordinator") === 0 && inDoubtAt(moment).length === up("participant");
  return play.protocol === "commit" && (up("proposer") === 0 || up("acceptor") < (quorums?.phase2 ?? 0));
}
