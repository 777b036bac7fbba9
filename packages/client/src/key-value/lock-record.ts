/**
 * The JSON text in the key of a lock: the holder, and a number that grows with each confirmation. Each waiting client has such
 * a record, too, under a key of its own in the queue of the lock.
 */
import { limits } from "@synod/protocol";
import { crc32c } from "@synod/wire";
import { showValue } from "../base/numbers.ts";
import { UnreadableReply } from "../errors.ts";
import { encodeKey } from "../base/texts.ts";

export interface LockRecord {
  /** Grows with each holder. */
  readonly token: number;
  /** Unique for each attempt to take the lock. Absent when the lock is free. */
  readonly id?: string;
  readonly holder?: string;
  readonly ttlMs?: number;
  /** Grows each time its holder confirms the lock. */
  readonly beat?: number;
  /** Makes a record without a holder unique. */
  readonly made?: string;
}

export const usualTtlMs = 10_000;
export const leastTtlMs = 1000;
const mostTtlMs = 24 * 60 * 60 * 1000;
/** The number of times that a client confirms its record within its `ttlMs`. */
export const beatsOfTtl = 3;
/** Later beats have as many digits, because a full store refuses a confirmation that makes the record longer. */
export const firstBeat = 1e11;
/** Others wait this much longer than `ttlMs`, because clocks may run at slightly different speeds. */
const patience = 1.1;

/** Digits in a string count, because settings often come from the environment. @throws RangeError */
export function ttlOf(given: unknown = usualTtlMs): number {
  const ttlMs = typeof given === "string" ? Number(given) : given;
  if (typeof ttlMs === "number" && ttlMs >= leastTtlMs && ttlMs <= mostTtlMs) return ttlMs;
  throw new RangeError(`ttlMs: expected milliseconds from ${leastTtlMs} to ${mostTtlMs}, got ${showValue(given)}`);
}

/** @throws UnreadableReply when the key contains something other than a lock */
export function readRecord(key: string, text: string | undefined): LockRecord {
  if (text === undefined) return { token: 0 };
  try {
    const record = JSON.parse(text) as Partial<LockRecord> | null;
    const isTimed = record?.ttlMs === undefined || typeof record.ttlMs === "number";
    if (Number.isSafeInteger(record?.token) && isTimed) return record as LockRecord;
  } catch (cause) {
    if (!(cause instanceof SyntaxError)) throw cause;
  }
  const cause = text.slice(0, 100);
  throw new UnreadableReply({
    message: `the key ${JSON.stringify(key)} contains a value that is not a lock: use another key for the lock`,
    cause,
  });
}

/** Remembers since when this client has seen each record unchanged. */
export class Sightings {
  readonly #seen = new Map<string, { readonly text: string; readonly since: number }>();
  #generation: number | undefined;

  /**
   * Forgets all records if the cluster was restored or recovered, and returns whether it did. That may have lost a confirmation which
   * this client never saw, and on which the holder relies.
   */
  forgetUnlessOf(generation: number | undefined): boolean {
    if (generation === this.#generation) return false;
    this.#generation = generation;
    this.#seen.clear();
    return true;
  }

  /**
   * How much longer a record must remain unchanged until its client counts as dead; 0 when it already does, or when the
   * record names no client.
   *
   * @param askedAt when the read was sent. Its answer shows nothing about a later time, and this process may have been blocked since
   */
  restMs(key: string, text: string | undefined, askedAt: number, now: number): number {
    const { id, ttlMs = usualTtlMs } = readRecord(key, text);
    if (text === undefined || id === undefined) return 0;
    const seen = this.#seen.get(key);
    const since = seen?.text === text ? seen.since : now;
    this.#seen.set(key, { text, since });
    const deadAt = since + patience * Math.min(ttlMs, mostTtlMs);
    return Math.max(since, askedAt) >= deadAt ? 0 : Math.max(1, deadAt - now);
  }
}

/**
 * The beginning of the keys of waiting clients. Its first byte is unusual, so that these keys do not appear among
 * others.
 */
export function queueOf(key: string): string {
  const bytes = encodeKey(key);
  // Leaves room in the key for the name of a client's place.
  const name = bytes.length < longestName ? key : `${bytes.length} bytes ${crc32c(bytes)}`;
  return `\0lock\0${name}\0`;
}

const placeDigits = 16;
/** The rest of the largest key is enough for the name of a place. */
const longestName = limits.keyBytes - 100;

/**
 * The key of a client's place in the queue. Places are ordered by the revision of the store at the time of the call, then by
 * the clock, and then by the number of the call in its program.
 */
export function placeIn(queue: string, revision: number, calledMs: number, call: number, id: string): string {
  const digits = [revision, 1000 * calledMs, call].map((each) => String(Math.floor(each)).padStart(placeDigits, "0"));
  return `${queue}${digits.join(" ")} ${id}`;
}
