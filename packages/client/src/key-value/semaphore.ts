/**
 * A lock that several clients can hold at the same time. Each client has a key of its own, and the clients are admitted
 * in the order in which these keys were created.
 *
 * A key that was written once belongs to a waiting client; with the second write, the client is admitted. Each client
 * waits for the one before it, so that most writes wake only one client.
 */
import { lasting, type CallOptions } from "../base/admission.ts";
import { showValue } from "../base/numbers.ts";
import { passed } from "../base/pause.ts";
import type { Time } from "../base/time.ts";
import { SessionExpired } from "../errors.ts";
import { LeasedKey, leaveToExpire, prefixOf, releaseOnAbort, type LeasedStore } from "./leased-key.ts";
import type { LockOptions } from "./lock.ts";
import { isNoSpace, noSpacePauseMs } from "./no-space.ts";
import type { Held } from "./tenure.ts";

export interface SemaphoreOptions extends LockOptions {
  /** The number of clients that can hold it at the same time. */
  readonly size: number;
}

/**
 * The value of a key. It has the form of a lock's record, so that the store can check the token of a write. But `holder`
 * and `lock` must refuse the key: they would consider its client dead, because it confirms only its lease.
 */
interface Place {
  readonly token: number;
  readonly id?: string;
  readonly holder?: string | undefined;
  /** Not a number, as in the record of a lock. */
  readonly ttlMs: null;
}

/** Resolves once fewer than `size` clients hold the semaphore, and no earlier client waits for it. */
export async function takePlace(store: LeasedStore, name: string, options: SemaphoreOptions): Promise<Held> {
  requireSize(options);
  const { size, holder, signal } = options;
  const untilThere = lasting(signal);
  const prefix = prefixOf("semaphore", name);
  const waiting: Place = { token: 0, holder, ttlMs: null };
  for (;;) {
    const place = await LeasedKey.create(store, prefix, JSON.stringify(waiting), options);
    const stopListening = releaseOnAbort(signal, place);
    try {
      const isWaiting = ({ version }: { readonly version: number }): boolean => version === 1;
      await place.queue.waitForTurn(place.entry, { size, isWaiting, lost: place.signal }, untilThere);
      const record: Place = { token: place.token, id: place.key.slice(prefix.length), holder, ttlMs: null };
      if ((await writeWhenThereIsRoom(place, JSON.stringify(record), store.time, untilThere)) && place.isHeld)
        return place;
      place.release().catch(leaveToExpire);
    } catch (failure) {
      place.release().catch(leaveToExpire);
      if (!(failure instanceof SessionExpired)) throw failure;
    } finally {
      stopListening?.();
    }
  }
}

/** A client that has waited for its turn keeps it while the store is full. */
async function writeWhenThereIsRoom(
  place: LeasedKey,
  value: string,
  time: Time,
  options: CallOptions,
): Promise<boolean> {
  for (;;) {
    try {
      return await place.write(value, options);
    } catch (failure) {
      if (!isNoSpace(failure)) throw failure;
    }
    await passed(noSpacePauseMs, time, options.signal);
  }
}

/** Programs in JavaScript may leave the options out. @throws RangeError */
export function requireSize(options: { readonly size: number } | undefined): void {
  const size = options?.size;
  if (!(Number.isSafeInteger(size) && Number(size) > 0)) {
    throw new RangeError(`size: expected an integer from 1, got ${showValue(size)}`);
  }
}
