/**
 * Finds the holder of a lock. The key still names a holder that has died, so a holder counts only once it has written
 * to the key again.
 */
import { lasting } from "../base/admission.ts";
import { Cancelled, Closed } from "../errors.ts";
import { leastTtlMs, readRecord, Sightings } from "./lock-record.ts";
import { textAt, type LockStore } from "./lock-store.ts";
import { nextOf, run, type Routine, type Telling } from "../base/routine.ts";
import type { Time } from "../base/time.ts";
import { writtenOrAfter } from "./written-or-after.ts";

export interface LockHolder {
  /** The option `holder` of the client that took the lock. */
  readonly holder: string | undefined;
  /** The token of its lock. */
  readonly token: number;
}

/** The holder of a lock; `by` is undefined when the lock is free. */
export interface Holding {
  readonly by: LockHolder | undefined;
}

export interface HolderOptions {
  /** Stops waiting when it aborts. */
  readonly signal?: AbortSignal | undefined;
}

/** While the lock is free, there is no need to check again: a write ends the wait. */
const longestMs = 24 * 60 * 60 * 1000;

/** Reports the holder of a lock, and then each change of it. */
export function* tellHolders(store: LockStore, time: Time, key: string, signal?: AbortSignal): Telling<Holding> {
  const asking = lasting(signal);
  const sightings = new Sightings();
  let last: { readonly text: string | undefined } | undefined;
  /** The token of the last reported holder; 0 when the lock was free. */
  let told: number | undefined;
  for (;;) {
    const askedAt = time.now();
    const { slot, text } = yield* textAt(store, key, asking);
    const { id, holder, token } = readRecord(key, text);
    // An earlier text that has come back is no sign of life.
    if (sightings.forgetUnlessOf(store.generation?.())) last = undefined;
    const seenAt = time.now();
    const restMs = sightings.restMs(key, text, askedAt, seenAt);
    if (restMs === 0) {
      // Records that the lock is free, so that the next question need not wait as long.
      if (text !== undefined && id !== undefined) run(store.cas(key, text, JSON.stringify({ token })), ignore, ignore);
      if (told !== 0) yield { by: undefined };
      told = 0;
    } else if (last !== undefined && last.text !== text) {
      if (told !== token) yield { by: { holder, token } };
      told = token;
    }
    // After a slow reader, a change of the text may be old, and its writer dead.
    last = time.now() - seenAt < leastTtlMs ? { text } : undefined;
    if (last === undefined) continue;
    yield* writtenOrAfter(restMs === 0 ? longestMs : restMs, store, time, key, { from: slot + 1, signal });
  }
}

/** The current holder of a lock. */
export function* holderOf(store: LockStore, time: Time, key: string, signal?: AbortSignal): Routine<Holding["by"]> {
  return (yield* nextOf(tellHolders(store, time, key, signal)))?.by;
}

/** The same as `tellHolders`, which ends when the client closes or the signal fires. */
export function* tellHoldersUntil(store: LockStore, time: Time, key: string, signal: AbortSignal): Telling<Holding> {
  try {
    yield* tellHolders(store, time, key, signal);
  } catch (failure) {
    if (!(failure instanceof Closed) && !(failure instanceof Cancelled && signal.aborted)) throw failure;
  }
}

const ignore = (): void => undefined;
