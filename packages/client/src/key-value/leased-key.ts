/**
 * An entry of a queue that exists as long as its client. The store deletes it when the client releases it, or has not
 * reached the cluster for `ttlMs`.
 */
import { onAbort, lasting, type CallOptions, answerTo, type Time, SessionExpired } from "@synod/calls/internal";
import { StoreError } from "@synod/store";
import { encodeKey, encodeValue } from "../base/texts.ts";
import { LeaseQueue, type QueueEntry } from "./lease-queue.ts";
import type { LockOptions } from "./lock.ts";
import type { StoreClient } from "./store.ts";
import { Tenure, ttlOf, type Held } from "./tenure.ts";

/** Where the keys are. */
export interface LeasedStore {
  readonly store: StoreClient;
  readonly time: Time;
  readonly isClosed: () => boolean;
}

export type Data = string | Uint8Array;

export class LeasedKey implements Held {
  readonly key: string;
  /** The revision in which the key was created. So a later client has a higher token. */
  readonly token: number;
  readonly queue: LeaseQueue;
  readonly entry: QueueEntry;
  readonly #store: StoreClient;
  readonly #lease: bigint;
  readonly #tenure: Tenure;
  /** The revision of the last write that was answered. */
  #writtenAt = 0;
  /** Whether a release has failed, and continues in the background. */
  #isEnding = false;

  private constructor({ store, time, isClosed }: LeasedStore, { key, queue, entry, lease }: Joined, terms: Terms) {
    this.key = key;
    this.token = entry.token;
    this.queue = queue;
    this.entry = entry;
    this.#store = store;
    this.#lease = lease;
    const confirm = (options: CallOptions) =>
      answerTo<boolean>((resolve, reject) => {
        this.#renew(options).catch(falseIfExpired).then(resolve, reject);
      });
    this.#tenure = new Tenure({ key, time, isClosed, ...terms, confirm });
  }

  /**
   * Creates a key that begins with `prefix`, with a lease of its own.
   *
   * @param missed the error if a key may have existed and expired before the client learned of it; by default another is created
   */
  static async create(
    place: LeasedStore,
    prefix: string,
    value: Data,
    { ttlMs: given, signal }: Pick<LockOptions, "ttlMs" | "signal">,
    missed?: () => Error,
  ): Promise<LeasedKey> {
    const ttlMs = ttlOf(given);
    const { store, time } = place;
    const untilThere = lasting(signal);
    const queue = new LeaseQueue(store, encodeKey(prefix));
    let lease: bigint | undefined;
    let since = 0;
    let mayHaveJoined = false;
    const abandon = (): void => void (lease !== undefined && endInBackground(store, lease));
    for (;;) {
      try {
        if (lease === undefined) {
          since = time.now();
          lease = (await store.grantLease({ ttlSeconds: Math.ceil(ttlMs / 1000) }, untilThere)).id;
        }
        // After an outage, the key would count as lost before it exists.
        const now = time.now();
        if (now - since > ttlMs / 2) {
          await store.renewLease(lease, untilThere);
          since = now;
        }
        const id = lease.toString(16);
        const joining = queue.join({ lease, id, value: encodeValue(value) }, untilThere);
        // The client may be closed before the cancelled call has rejected.
        const entry = await joining.finally(signal && onAbort(signal, abandon)).catch((failure: unknown) => {
          mayHaveJoined ||= failure instanceof SessionExpired;
          throw failure;
        });
        return new LeasedKey(place, { key: prefix + id, queue, entry, lease }, { ttlMs, since });
      } catch (failure) {
        // With the same lease, the next attempt finds the key if this one has created it.
        if (failure instanceof SessionExpired) continue;
        abandon();
        falseIfExpired(failure);
        if (mayHaveJoined && missed !== undefined) throw missed();
        lease = undefined;
      }
    }
  }

  get signal(): AbortSignal {
    return this.#tenure.signal;
  }

  get isHeld(): boolean {
    return this.#tenure.isHeld;
  }

  /** Replaces the value. Returns false if the key does not exist any more. */
  async write(value: Data, options?: CallOptions): Promise<boolean> {
    const { exists, revision } = await this.queue.write(this.entry, encodeValue(value), options);
    if (exists) this.#writtenAt = Math.max(this.#writtenAt, revision);
    else this.#tenure.lose();
    return exists;
  }

  async release(): Promise<void> {
    if (this.#tenure.isLost) return endInBackground(this.#store, this.#lease);
    // It does not wait for a renewal that is under way, because the client may be closed in this turn.
    this.#tenure.stop();
    try {
      await endLease(this.#store, this.#lease);
    } catch (failure) {
      if (!this.#isEnding) endInBackground(this.#store, this.#lease);
      this.#isEnding = true;
      throw failure;
    }
  }

  /** Deletes a lost key and waits for the answer, which `release` does not. It is static because users get the instances. */
  static revoke(lost: LeasedKey): Promise<void> {
    return endLease(lost.#store, lost.#lease);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /**
   * Returns false if another client has deleted the key or taken its lease, or if a recovery or restore has lost its last write. The lease
   * lasts nevertheless.
   */
  async #renew(options: CallOptions): Promise<boolean> {
    const range = { key: this.entry.key, keysOnly: true };
    const writtenAt = this.#writtenAt;
    const [{ records }] = await Promise.all([
      this.#store.range(range, options),
      this.#store.renewLease(this.#lease, options),
    ]);
    const [record] = records;
    return record?.createRevision === this.token && record.lease === this.#lease && record.modRevision >= writtenAt;
  }
}

/** Revokes a lease unless it has ended. Its client may have written nothing for long; the second command then opens a new session. */
export async function endLease(store: StoreClient, lease: bigint, options?: CallOptions): Promise<void> {
  const revoke = () => store.revokeLease(lease, options).catch(falseIfExpired);
  await revoke().catch((failure: unknown) => (failure instanceof SessionExpired ? revoke() : Promise.reject(failure)));
}

/** It has no deadline. A lease does not age while the cluster is down, so its key may still be there afterwards. */
export function endInBackground(store: StoreClient, lease: bigint): void {
  endLease(store, lease, lasting(undefined)).catch(leaveToExpire);
}

/** Its client may be closed before a cancelled call has rejected. Returns the function that stops listening. */
export function releaseOnAbort(signal: AbortSignal | undefined, key: LeasedKey): (() => void) | undefined {
  return signal && onAbort(signal, () => void key.release().catch(leaveToExpire));
}

/**
 * The beginning of the keys of all clients that use, for example, the same barrier. Its first byte is unusual, so that
 * these keys do not appear among others. Zero bytes of the name are doubled, so that no prefix is the beginning of another.
 */
export function prefixOf(kind: string, name: string): string {
  return `\0${kind}/${requireName(name).replaceAll("\0", "\0\0")}\0 `;
}

/** The reverse of `prefixOf`. Undefined if the prefix is of another kind. */
export function nameIn(kind: string, prefix: string): string | undefined {
  const name = prefix.slice(`\0${kind}/`.length, -"\0 ".length).replaceAll("\0\0", "\0");
  return prefixOf(kind, name) === prefix ? name : undefined;
}

/** Programs in JavaScript may pass something else, such as a setting that is missing. @throws TypeError */
export function requireName(name: unknown): string {
  if (typeof name === "string") return name;
  throw new TypeError(`name: expected a string, got ${name === null ? "null" : typeof name}`);
}

/** A lease that could not be revoked expires by itself. */
export const leaveToExpire = (): void => undefined;

type Joined = { readonly key: string; readonly queue: LeaseQueue; readonly entry: QueueEntry; readonly lease: bigint };
type Terms = { readonly ttlMs: number; readonly since: number };

/** Returns false if the lease has expired. Otherwise it throws the failure. */
function falseIfExpired(failure: unknown): false {
  if (failure instanceof StoreError && failure.reason === "noLease") return false;
  throw failure;
}
