/** The operations of a history. Each combines the event at its beginning with the event at its end. */
import { eventTypes, HistoryError } from "./history-lines.ts";
import type { HistoryEvent } from "./history.ts";
import { refused, type Answered, type Asked } from "./model.ts";

/** An operation of a client. */
export interface ClientOperation extends Asked {
  readonly process: number;
  readonly key: string;
  /** Undefined when the end is unknown. Such an operation may take effect at any time after it began, or never. */
  readonly answered: Answered | undefined;
  /** The time of its beginning, in microseconds. */
  readonly beganAt: number;
  /** The time of its end, in microseconds; Infinity when the end is unknown. */
  readonly endedAt: number;
  /**
   * The positions of its events in the history. An operation precedes another one if it ends before the other begins.
   */
  readonly begin: number;
  readonly end: number;
}

/**
 * Groups the operations that took effect, or may have, by key, in the order in which they began. Failed operations are
 * left out, so reading the value of one counts as a violation.
 *
 * @throws HistoryError when the events are not those of clients that run one operation at a time
 */
export function operationsByKey(events: readonly HistoryEvent[]): ReadonlyMap<string, readonly ClientOperation[]> {
  const pairs = pairsOf(events);
  const keys = new Map<string, ClientOperation[]>();
  for (const [begin, { process, f, key, value, time }] of events.entries()) {
    const end = pairs.get(begin);
    if (end === undefined) continue;
    const ended = events[end];
    if (ended?.type === "fail") continue;
    const answered = answerOf(ended);
    const operations = keys.get(key) ?? [];
    keys.set(key, operations);
    operations.push({
      process,
      f,
      key,
      asked: value,
      answered,
      beganAt: time,
      endedAt: answered === undefined ? Infinity : (ended?.time ?? Infinity),
      begin,
      end: answered === undefined ? Infinity : end,
    });
  }
  return keys;
}

function answerOf(ended: HistoryEvent | undefined): Answered | undefined {
  if (ended?.type === "refused") return { answer: refused };
  return ended?.type === "ok" ? { answer: ended.value } : undefined;
}

/** For the position of each beginning, the position of its end; Infinity when there is none. */
function pairsOf(events: readonly HistoryEvent[]): ReadonlyMap<number, number> {
  const pairs = new Map<number, number>();
  const under = new Map<number, number>();
  const unsure = new Set<number>();
  let latest = -Infinity;
  for (const [place, event] of events.entries()) {
    const { process, type, f, key, time } = event;
    const refuse = (field: string, expected: string, found: unknown): never => {
      throw new HistoryError(place + 1, field, expected, found);
    };
    if (!(time >= latest)) refuse("time", `${latest} or later, as events are in the order of time`, time);
    latest = time;
    if (!eventTypes.includes(type)) refuse("type", eventTypes.join(", "), type);
    const begin = under.get(process);
    if (type === "invoke") {
      if (begin !== undefined) refuse("process", `one that is free: line ${begin + 1} has not ended`, process);
      if (unsure.has(process)) refuse("process", "another process after an unknown end", process);
      under.set(process, place);
      pairs.set(place, Infinity);
      continue;
    }
    const began = begin === undefined ? undefined : events[begin];
    if (begin === undefined || began === undefined) return refuse("type", "invoke: this process does nothing", type);
    if (began.f !== f) refuse("f", `${JSON.stringify(began.f)}, as line ${begin + 1} has it`, f);
    if (began.key !== key) refuse("key", `${JSON.stringify(began.key)}, as line ${begin + 1} has it`, key);
    under.delete(process);
    pairs.set(begin, place);
    if (type === "info") unsure.add(process);
  }
  return pairs;
}
