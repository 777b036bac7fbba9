/** Describes each unit of time in words: what happens, and why. */
import type { Shown } from "../trace/show.ts";
import type { TracedMessage } from "../trace/trace.ts";
import { factsOf, type Facts } from "./facts.ts";
import { capital, nameOf, namesOf } from "./names.ts";
import { sentenceOf, type Sentence } from "./sentences.ts";
import type { Moment } from "../watching/spectator.ts";

/** Equal messages at the same time, with their sentence. */
export interface Told {
  readonly kind: string;
  readonly deed: string;
  readonly reason: string;
  /** Their places among the messages of the play. */
  readonly messages: readonly number[];
}

/** Further information about a play. */
export interface Background {
  readonly moments?: readonly Moment[];
  /** The indices of lying messages. */
  readonly lies?: ReadonlySet<number>;
  readonly bug?: string | undefined;
}

/**
 * Describes the messages of each unit of time, in the order of sending. Messages with the same description are joined.
 */
export function tell(
  messages: readonly TracedMessage[],
  protocol = "",
  { moments = [], lies = new Set<number>(), bug }: Background = {},
): ReadonlyMap<number, readonly Told[]> {
  const facts = factsOf(messages);
  const times = new Map<number, Map<string, Group>>();
  for (const [index, message] of messages.entries()) {
    const known = facts[index];
    if (known === undefined) continue;
    const { at, from, kind } = message;
    const isLie = lies.has(index);
    const fields = {
      ...{ ...message, ...known },
      isNothing: message["found"] === false && message["busy"] !== true,
      isReport: isLie || known.isAgain,
    };
    const sentence = sentenceOf(message, protocol);
    const [deed, why] = sentence !== undefined && canFill(sentence[0], fields) ? sentence : plain;
    // A reason says why correct roles send the message, in a situation that the play shows.
    const reason = isLie || bug !== undefined ? "" : why;
    // The requests of different clients are not joined.
    const who = from.startsWith("client") ? from : from.split(" ")[0];
    const key = JSON.stringify([
      who,
      kind,
      isLie,
      fill(deed, { ...fields, from: "", to: "" }, 1),
      fill(reason, fields, 1),
    ]);
    const alike = times.get(at) ?? new Map<string, Group>();
    const group: Group = alike.get(key) ?? { kind, deed, reason, fields, isLie, indices: [] };
    group.indices.push(index);
    times.set(at, alike.set(key, group));
  }
  return new Map(
    [...times].map(([at, alike]) => [
      at,
      [...alike.values()].map((group) => toldOf(group, messages, protocol, moments)),
    ]),
  );
}

/** For a message of which only the kind is known. */
const plain: Sentence = ["{from} <sends|send> {kind} to {to}.", ""];

/** Whether the message has all fields that the sentence cannot leave out. */
function canFill(template: string, fields: Readonly<Record<string, Shown | undefined>>): boolean {
  const needed = template.replace(/\[[^\]]*\]/g, "").matchAll(/\{(\w+)\}/g);
  return [...needed].every(([, name = ""]) => fields[name] !== undefined && fields[name] !== "");
}

interface Group {
  readonly kind: string;
  readonly deed: string;
  readonly reason: string;
  readonly fields: TracedMessage & Facts;
  readonly isLie: boolean;
  readonly indices: number[];
}

function toldOf(
  { kind, deed, reason, fields, isLie, indices }: Group,
  all: readonly TracedMessage[],
  protocol: string,
  moments: readonly Moment[],
): Told {
  const group = indices
    .flatMap((index) => all[index] ?? [])
    .map((message) => ({
      ...message,
      from: nameOf(protocol, message.from),
      to: nameOf(protocol, message.to),
    }));
  const senders = [...new Set(group.map(({ from }) => from))];
  const names = { from: namesOf(senders), to: receiversOf(group) };
  const said = capital(fill(deed, { ...fields, ...names }, senders.length));
  const lie = !isLie ? [] : [lieIn(fields, all)];
  const wereUp = (name: string): boolean =>
    [...(moments[fields.at] ?? [])].some(([who, { state }]) => nameOf(protocol, who) === name && state !== "down");
  return {
    kind,
    deed: [said, ...lie, ...fatesOf(group, wereUp)].join(" "),
    reason: fill(reason, { ...fields, ...names }, senders.length),
    messages: indices,
  };
}

function lieIn({ at, from, kind, slot, value }: TracedMessage, all: readonly TracedMessage[]): string {
  if (kind === "Promised") return "What it says about its votes is a lie.";
  const isOther = (other: TracedMessage): boolean =>
    other.at === at && other.from === from && other.kind === kind && other["slot"] === slot && other["value"] !== value;
  return kind === "Accept" && all.some(isOther) ? "The others are told another value." : "That is a lie.";
}

/** Names the receivers, or says `each other` if they are also the senders. */
function receiversOf(group: readonly TracedMessage[]): string {
  const senders = new Set(group.map(({ from }) => from));
  const receivers = [...new Set(group.map(({ to }) => to))];
  if (senders.size === 1 && receivers.length === 1 && senders.has(receivers[0] ?? "")) return "itself";
  const areAmongThem = senders.size > 1 && [...senders].every((who) => receivers.includes(who));
  if (!areAmongThem) return namesOf(receivers.filter((who) => senders.size > 1 || !senders.has(who)));
  const others = receivers.filter((who) => !senders.has(who));
  return [...(others.length === 0 ? [] : [namesOf(others)]), "each other"].join(" and ");
}

/** The fate of messages that did not arrive. */
function fatesOf(group: readonly TracedMessage[], wasUp: (name: string) => boolean): readonly string[] {
  return (["dropped", "cut", "held", "down"] as const).flatMap((fate) => {
    const lost = group.filter((message) => message.lost === fate);
    if (lost.length === 0) return [];
    if (fate === "down") return downOf([...new Set(lost.map(({ to }) => to))], wasUp);
    // Names the receivers or the senders, whichever identifies the lost messages exactly.
    const areAll = (end: "from" | "to"): boolean => {
      const ends = new Set(lost.map((message) => message[end]));
      return group.every((message) => message.lost === fate || !ends.has(message[end]));
    };
    const areMany = lost.length > 1;
    const cause = fate === "cut" ? `: the link${areMany ? "s are" : " is"} cut` : "";
    const subject = `The message${areMany ? "s" : ""}`;
    const are = `${areMany ? "are" : "is"} ${fate === "held" ? "held back" : "lost"}${cause}.`;
    if (lost.length === group.length) return `${subject} ${are}`;
    if (areAll("to")) return `${subject} to ${namesOf(lost.map(({ to }) => to))} ${are}`;
    if (areAll("from")) return `${subject} of ${namesOf(lost.map(({ from }) => from))} ${are}`;
    return fate === "cut" ? "The messages over cut links are lost." : `Some of these messages ${are}`;
  });
}

/** Receivers that were already down, or crashed while the message was on its way. */
function downOf(names: readonly string[], wasUp: (name: string) => boolean): readonly string[] {
  const crashing = names.filter(wasUp);
  const down = names.filter((name) => !wasUp(name));
  return [
    ...(down.length === 0 ? [] : [`${capital(namesOf(down))} ${down.length === 1 ? "is" : "are"} down.`]),
    ...(crashing.length === 0
      ? []
      : [`${capital(namesOf(crashing))} ${crashing.length === 1 ? "crashes" : "crash"} before that arrives.`]),
  ];
}

function fill(template: string, fields: Readonly<Record<string, Shown | undefined>>, senders: number): string {
  const of = (text: string): string => text.replace(/\{(\w+)\}/g, (_, name: string) => showShort(fields[name]));
  const isSo = (condition: string): boolean =>
    condition.startsWith("!") ? !saysSomething(fields[condition.slice(1)]) : saysSomething(fields[condition]);
  return of(
    template
      .replace(/\[(?:(!?\w+)\?)?([^\]]*)\]/g, (_, condition: string | undefined, part: string) => {
        const names = [...part.matchAll(/\{(\w+)\}/g)].map(([, name = ""]) => name);
        return [...(condition === undefined ? [] : [condition]), ...names].every(isSo) ? part : "";
      })
      .replace(/<([^|>]*)\|([^>]*)>/g, (_, one: string, many: string) => (senders === 1 ? one : many)),
  );
}

function saysSomething(field: Shown | undefined): boolean {
  return (
    field !== undefined &&
    field !== 0 &&
    field !== "" &&
    field !== false &&
    !(Array.isArray(field) && field.length === 0)
  );
}

const longest = 60;

/**
 * The content of a reply without the number of its request. For example, `done 1: 3` means that the command has added
 * the third line of the journal.
 */
export function showReply(reply: string): string {
  const [, what, told = ""] = /^(done|read) \d+: (.*)$/.exec(reply) ?? [];
  if (what === undefined) return reply;
  if (what === "done") return /^\d+$/.test(told) ? `done, as line ${told}` : told;
  const lines = told.startsWith("[") ? (JSON.parse(told) as readonly string[]) : [told];
  return lines.length === 0 ? "no line yet" : lines.join(", ");
}

function showShort(field: Shown | undefined): string {
  const text = typeof field === "object" ? JSON.stringify(field) : showReply(String(field ?? ""));
  return text.length <= longest ? text : `${text.slice(0, longest)}…`;
}

/** Messages that are sent at regular intervals in any case. They are not steps of their own. */
const routine = /^(Heartbeat|HeartbeatAck|ClockReading|Ping|Pong|Standing|Checkpoint|Stable)$/;

/**
 * The indices of messages that report something new: no routine messages, and no repetitions with the same result. A
 * repeated request of a client counts as new, and so do the messages for which a read waits.
 */
export function newsIn(messages: readonly TracedMessage[]): ReadonlySet<number> {
  const known = new Set<string>();
  const facts = factsOf(messages);
  return new Set(
    messages.flatMap((message, index) => {
      if (routine.test(message.kind) && facts[index]?.isForRead !== true) return [];
      const { at: _at, arrives: _arrives, ...said } = message;
      const key = JSON.stringify(said);
      const isAsked = message.from.startsWith("client") || message.kind === "ReadAt";
      if (known.has(key) && !isAsked) return [];
      known.add(key);
      return [index];
    }),
  );
}
