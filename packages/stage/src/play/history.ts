/**
 * The requests and answers of the clients, and whether a single copy that executes one request at a time could have
 * given these answers.
 */
import { checkHistory, keyValueModel, type HistoryEvent, type Model } from "@synod/linearizability";
import type { TracedMessage } from "../trace/trace.ts";
import type { Breach } from "./camera.ts";

/** Interprets the messages of a protocol's clients as operations. */
interface Reading {
  /** The correct behaviour, as if there were a single copy; undefined when it is not known. */
  readonly model?: Model;
  /** The number of equal answers that a client needs. */
  readonly believes?: number;
  /** The operation that a client's message requests; undefined when it is not an operation. */
  readonly asked: (message: TracedMessage) => Asked | undefined;
  /** The name of the answered operation, and its answer. An empty name stands for all open operations of the client. */
  readonly answered: (message: TracedMessage) => { readonly name: string; readonly answer: unknown } | undefined;
}

interface Asked {
  /** A repeated request has the same name. */
  readonly name: string;
  readonly f: string;
  readonly key: string;
  readonly value: unknown;
}

/** A value that is chosen once: every client must receive the first one. */
const decree: Reading = {
  model: {
    initial: null,
    apply: (state, _f, value) => ({ state: state ?? value, answer: state ?? value }),
    sameAnswer: Object.is,
    keyOf: String,
  },
  asked: ({ kind, value }) =>
    kind === "Request" ? { name: String(value), f: "decide", key: "the decree", value: value ?? null } : undefined,
  answered: ({ kind, value }) => (kind === "Response" ? { name: "", answer: value } : undefined),
};

/**
 * A journal. A client that adds a line receives its number, and a client that reads receives all lines. It may begin
 * with some lines.
 */
const journalOf = (lines: readonly string[], believes = 1, isNumbered = false): Reading => {
  /** If requests have no numbers, their replies have, in the order of the requests. */
  const numbers = new Map<string, number>();
  const numberOf = ({ from, sequence, command }: TracedMessage): number => {
    const own = [...numbers.keys()].filter((key) => key.startsWith(`${from}:`)).length;
    const key = `${from}:${String(command)}`;
    const number = numbers.get(key) ?? (isNumbered ? Number(sequence) : own + 1);
    numbers.set(key, number);
    return number;
  };
  return {
    believes,
    model: {
      initial: lines,
      apply: (state, f, line) => {
        const before = state as readonly unknown[];
        if (f === "read") return { state, answer: JSON.stringify(before) };
        return { state: [...before, line], answer: String(before.length + 1) };
      },
      sameAnswer: Object.is,
      keyOf: (state) => JSON.stringify(state),
    },
    asked: (message) => {
      const { kind, sequence, command } = message;
      if (kind === "Read") return { name: `read ${String(sequence)}`, f: "read", key: "the journal", value: null };
      if (kind !== "Request") return undefined;
      return { name: `done ${numberOf(message)}`, f: "add", key: "the journal", value: command };
    },
    answered: ({ kind, reply }) => {
      const [, name, answer] = /^((?:done|read) \d+): (.*)$/.exec(kind === "Response" ? String(reply) : "") ?? [];
      return name === undefined ? undefined : { name, answer };
    },
  };
};

/** A key-value store, one key at a time. */
const store: Reading = {
  model: keyValueModel,
  asked: ({ kind, sequence, key, value }) =>
    kind === "Put" || kind === "Get"
      ? { name: String(sequence), f: kind.toLowerCase(), key: String(key), value: kind === "Put" ? value : null }
      : undefined,
  answered: ({ kind, sequence, found, value }) => {
    if (kind === "PutReply") return { name: String(sequence), answer: "ok" };
    return kind === "GetReply" ? { name: String(sequence), answer: found === true ? value : null } : undefined;
  },
};

/** For other protocols, only the requests and the existence of answers are known. */
const plain: Reading = {
  asked: ({ kind, sequence, command }) =>
    kind === "Request"
      ? { name: `${String(sequence)} ${String(command)}`, f: "add", key: "", value: command ?? null }
      : undefined,
  answered: ({ kind, reply }) => (kind === "Response" ? { name: "", answer: reply } : undefined),
};

const readings: Readonly<Record<string, (lines: readonly string[]) => Reading>> = {
  basic: () => decree,
  multi: (lines) => journalOf(lines, 1, true),
  cheap: (lines) => journalOf(lines, 1, true),
  fast: (lines) => journalOf(lines),
  byzantine: (lines) => journalOf(lines, 2),
  "fast-byzantine": (lines) => journalOf(lines, 2),
  "primary-backup": () => store,
};

/** The operation of a client and its answer. Times are in units of the play. */
export interface Operation {
  readonly client: string;
  /**
   * The kind of the operation: `decide`, `put`, `get`, `add` for adding a line to the journal, or `read` for reading
   * all lines.
   */
  readonly f: string;
  readonly key: string;
  readonly value: unknown;
  readonly asked: number;
  /** When the client had enough equal answers; undefined when it has none. */
  readonly answered: number | undefined;
  readonly answer: unknown;
  /** A later answer that contradicts the first one, and which the client would accept as well. */
  readonly other?: { readonly at: number; readonly answer: unknown } | undefined;
}

interface Answers {
  answered?: number;
  answer?: unknown;
  other?: Operation["other"];
}

/** The operations of all clients, in the order of their requests. */
function operationsOf(messages: readonly TracedMessage[], reading: Reading): readonly Operation[] {
  const operations = new Map<string, Asked & Answers & { readonly at: number; readonly client: string }>();
  const heard = new Map<string, string[]>();
  const sentAndHeard = messages.flatMap((message) => {
    const { at, arrives = at + 1, from, to, lost } = message;
    if (from.startsWith("client")) return [{ time: at, message, isAnswer: false }];
    return to.startsWith("client") && lost === undefined ? [{ time: arrives, message, isAnswer: true }] : [];
  });
  // An operation that begins when another one ends may overlap with it.
  for (const { time, message, isAnswer } of sentAndHeard.sort(
    (one, other) => one.time - other.time || Number(one.isAnswer) - Number(other.isAnswer),
  )) {
    if (!isAnswer) {
      const asked = reading.asked(message);
      // Where requests have no numbers, the same words after an answer are another request.
      const isDone = reading.model === undefined && operations.get(`${message.from}: ${asked?.name ?? ""}`)?.answered;
      const name = `${message.from}: ${asked?.name ?? ""}${isDone ? ` after ${isDone}` : ""}`;
      if (asked !== undefined && !operations.has(name)) {
        operations.set(name, { ...asked, at: time, client: message.from });
      }
      continue;
    }
    const reply = reading.answered(message);
    if (reply === undefined) continue;
    for (const [name, operation] of operations) {
      const isAnswered =
        reply.name === "" ? name.startsWith(`${message.to}: `) : name === `${message.to}: ${reply.name}`;
      if (!isAnswered) continue;
      const answers = [...(heard.get(name) ?? []), JSON.stringify(reply.answer)];
      heard.set(name, answers);
      if (answers.filter((each) => each === answers.at(-1)).length < (reading.believes ?? 1)) continue;
      if (operation.answered === undefined) {
        operation.answered = time;
        operation.answer = reply.answer;
      } else if (operation.answer !== reply.answer) operation.other ??= { at: time, answer: reply.answer };
    }
  }
  return [...operations.values()].map(({ client, f, key, value, at, answered, answer, other }) => ({
    ...{ client, f, key, value, asked: at, answered, answer, other },
  }));
}

/** Converts operations to the format of the linearizability checker. Each operation is a separate process. */
function historyOf(operations: readonly Operation[]): readonly HistoryEvent[] {
  const events = operations.flatMap(({ f, key, value, asked, answered, answer }, index): readonly HistoryEvent[] => {
    const own = { process: index + 1, f, key };
    const invoked = { ...own, type: "invoke", value, time: asked } as const;
    return answered === undefined
      ? [invoked]
      : [invoked, { ...own, type: "ok", value: answer, time: answered } as const];
  });
  const rank = ({ type }: HistoryEvent): number => (type === "invoke" ? 0 : 1);
  return events.sort((one, other) => (one.time ?? 0) - (other.time ?? 0) || rank(one) - rank(other));
}

/** Above this limit, a history stays undecided, because the page must not freeze. */
const maxConfigurations = 5000;

export interface Judgement {
  readonly operations: readonly Operation[];
  /** Whether the correct answers are known. */
  readonly isJudged: boolean;
  /** The first moment at which the answers contradict each other. */
  readonly breach: Breach | undefined;
}

/** @param lines the lines of the journal before the play */
export function judgeClients(
  protocol: string,
  messages: readonly TracedMessage[],
  lines: readonly string[],
): Judgement {
  const reading = readings[protocol]?.(lines) ?? plain;
  const operations = operationsOf(messages, reading);
  const { model } = reading;
  if (model === undefined) return { operations, isJudged: false, breach: undefined };
  return { operations, isJudged: true, breach: breachIn(operations, model) };
}

function breachIn(operations: readonly Operation[], model: Model): Breach | undefined {
  const torn = operations.find(({ other }) => other !== undefined);
  if (torn?.other !== undefined) {
    const { client, answer, other } = torn;
    return { at: other.at, message: `${client} was told both ${String(answer)} and ${String(other.answer)}` };
  }
  const events = historyOf(operations);
  const verdictOf = (count: number) => checkHistory(events.slice(0, count), model, { maxConfigurations });
  if (verdictOf(events.length).outcome !== "violation") return undefined;
  for (const [index, { type, time = 0, process }] of events.entries()) {
    const verdict = type === "ok" ? verdictOf(index + 1) : undefined;
    if (verdict?.outcome !== "violation") continue;
    const wrong = operations[Number(process) - 1];
    if (wrong === undefined) continue;
    const message =
      contradictionOf(wrong, operations) ??
      `${wrong.client} was told ${String(wrong.answer)}, which fits no order of the requests`;
    return { at: time, message };
  }
  return undefined;
}

/** Explains a wrong answer in one sentence; undefined when that is not possible. */
function contradictionOf(wrong: Operation, operations: readonly Operation[]): string | undefined {
  const { client, f, key, answer, asked, answered = Infinity } = wrong;
  const before = operations.filter((each) => each !== wrong && (each.answered ?? Infinity) <= answered);
  if (f === "decide") {
    const other = before.find((each) => each.answer !== answer);
    if (other === undefined) return `${client} was told ${String(answer)}, which no client had asked for`;
    return `${client} was told ${String(answer)} after ${other.client} had been told ${String(other.answer)}`;
  }
  const done = before.filter((each) => (each.answered ?? Infinity) < asked && each.key === key);
  if (f === "get") {
    const last = done.filter((each) => each.f === "put").at(-1);
    return last && `${client} read ${String(answer ?? "nothing")} after ${String(last.value)} had been written`;
  }
  if (f === "read") {
    const missed = done.find((each) => each.f === "add" && !String(answer).includes(JSON.stringify(each.value)));
    return missed && `${client} read the journal without ${String(missed.value)}, which had been written before`;
  }
  const twin = before.find((each) => each.f === f && each.answer === answer);
  return twin && `${String(twin.value)} and ${String(wrong.value)} were both told to be line ${String(answer)}`;
}
