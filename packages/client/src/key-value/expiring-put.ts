/**
 * A put whose key is deleted when a lease ends: the caller's lease, or one that the client makes for `ttlMs`.
 *
 * The id of the client's lease is a hash of the key and its time to live. So all puts of a key with the same time share
 * one lease, whichever client makes them. And the client need not wait for the id: it sends all commands at once, so the
 * put keeps its place among the client's other calls.
 */
import { StoreError, type LeaseRecord } from "@synod/machines";
import { createHash } from "node:crypto";
import { afterEarlierSteps } from "../base/admission.ts";
import type { Known } from "../base/known-options.ts";
import { showValue } from "../base/numbers.ts";
import { putOf } from "./locked-writes.ts";
import type { StoreClient } from "./store.ts";
import { storeOptions, type WriteOptions } from "./write-options.ts";

type Data = string | Uint8Array;

export interface PutOptions extends WriteOptions {
  /**
   * Deletes the key after this many milliseconds, rounded up to whole seconds, unless it is put again. The key is never
   * deleted earlier.
   */
  readonly ttlMs?: number | undefined;
  /** Deletes the key when this lease ends. Takes a lease or its id. */
  readonly lease?: bigint | Pick<LeaseRecord, "id"> | undefined;
}

export const putOptions: Known<PutOptions> = { ttlMs: true, lease: true, ...storeOptions };

/** @throws TypeError, RangeError before anything is sent */
export async function putExpiring(store: StoreClient, key: Data, value: Data, options: PutOptions): Promise<void> {
  const { ttlMs, lease, ...rest } = options;
  const writing = { ...rest, lock: options.lock };
  const put = putOf(key, value);
  if (ttlMs === undefined) {
    await store.transact({ success: [{ ...put, lease: idOf(lease) }] }, writing);
    return;
  }
  if (lease !== undefined) throw new TypeError("put: expected ttlMs or lease, got both");
  const ttlSeconds = secondsOf(ttlMs);
  const id = leaseIdOf(put.key, ttlSeconds);
  // These two would wait for a comparison of the lock, and thus run after the put.
  const leasing = { ...writing, lock: undefined };
  // In this order the lease has its full time afterwards, even if it ends between the first two commands.
  const outcomes = await Promise.allSettled([
    store.renewLease(id, leasing).catch(unless("noLease")),
    store.grantLease({ id, ttlSeconds }, leasing).catch(unless("leaseExists")),
    store.transact({ success: [{ ...put, lease: id }] }, writing),
  ]);
  const failures = outcomes.flatMap((outcome): unknown[] => (outcome.status === "rejected" ? [outcome.reason] : []));
  if (failures.length === 0) return;
  const unsent = failures.filter((failure) => Object(failure).mayTakeEffect === false);
  throw unsent.length === outcomes.length ? failures[0] : afterEarlierSteps(failures[0]);
}

function idOf(lease: PutOptions["lease"]): bigint {
  const id: unknown = typeof lease === "object" ? lease?.id : lease;
  if (typeof id === "bigint") return id;
  throw new TypeError(`lease: expected what grantLease returns, or its id as a bigint, got ${showValue(lease)}`);
}

function secondsOf(ttlMs: number): number {
  if (typeof ttlMs === "number" && ttlMs > 0 && ttlMs <= maxTtlMs) return Math.ceil(ttlMs / 1000);
  throw new RangeError(`ttlMs: expected a number above 0 and up to ${maxTtlMs}, got the ${typeof ttlMs} ${ttlMs}`);
}

/** The longest lease that etcd grants, so that the key can be exported to it. */
const maxTtlMs = 9_000_000_000_000;

/** The id is between 2^62 and 2^63: above those that the store counts up, and positive for clients of etcd. */
function leaseIdOf(key: Uint8Array, ttlSeconds: number): bigint {
  const hash = createHash("sha256").update(`${ttlSeconds} `).update(key).digest();
  return (hash.readBigUInt64BE() >> 2n) | (1n << 62n);
}

function unless(reason: StoreError["reason"]): (failure: unknown) => void {
  return (failure) => {
    if (!(failure instanceof StoreError && failure.reason === reason)) throw failure;
  };
}
