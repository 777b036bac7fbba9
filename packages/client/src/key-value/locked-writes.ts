/**
 * The plain writes as transactions, which can compare the token of a lock or a revision, and let a key expire.
 */
import { showValue } from "@synod/calls/internal";
import { limits } from "@synod/protocol";
import { keyData, largeValueData, type Comparison } from "@synod/store/internal";
import { encodeValue, sound } from "../base/texts.ts";
import type { StoreClient } from "./store.ts";
import type { Changed, Updates } from "./updates.ts";
import { requireLock, type PutOptions, type WriteOptions } from "./write-options.ts";

type Data = string | Uint8Array;

export async function putByTransaction(store: StoreClient, key: Data, value: Data, options: PutOptions): Promise<void> {
  const { ttlMs, lease, lock, ...rest } = options;
  const put = { ...putOf(key, value), ttlMs, lease: lease === undefined ? undefined : idOf(lease) };
  await store.transact({ success: [put] }, { ...rest, lock });
}

function idOf(lease: PutOptions["lease"]): bigint {
  const id: unknown = typeof lease === "object" ? lease?.id : lease;
  if (typeof id === "bigint") return id;
  throw new TypeError(`lease: expected what grantLease returns, or its id as a bigint, got ${showValue(lease)}`);
}

/** Resolves with the new length in bytes. */
export function appendLocked(updates: Updates, key: Data, value: Data, options: WriteOptions): Promise<number> {
  const appended = async (present: Uint8Array = new Uint8Array(0)): Promise<Changed<number>> => {
    const stored = Buffer.concat([present, largeValueData(sound("value", value))]);
    return { stored, value: stored.length, leavesLease: true };
  };
  return updates.run(key, appended, options);
}

/** Resolves with whether there was a value. */
export async function deleteLocked(store: StoreClient, key: Data, options: WriteOptions): Promise<boolean> {
  const success = [{ kind: "delete", key: keyData(sound("key", key)) } as const];
  const [reply] = (await store.transact({ success }, options)).replies;
  return reply?.kind === "delete" && reply.deleted > 0;
}

/** Resolves with whether the value was stored. */
export async function casLocked(
  store: StoreClient,
  key: Data,
  expected: Data | undefined,
  value: Data,
  options: WriteOptions,
): Promise<boolean> {
  const put = putOf(key, value);
  if (3 * (expected?.length ?? 0) + put.value.length > limits.storedBytes)
    return casByRevision(store, key, expected, value, options);
  const isExpected: Comparison =
    expected === undefined
      ? { key: put.key, target: "version", is: "equal", operand: 0 }
      : { key: put.key, target: "value", is: "equal", operand: largeValueData(sound("expected value", expected)) };
  return (await store.transact({ compare: [isExpected], success: [put] }, options)).succeeded;
}

/** A cas whose two values may not fit into one request. The client compares the value, and the store its revision. */
export function casByRevision(
  store: StoreClient,
  key: Data,
  expected: Data | undefined,
  value: Data,
  options: WriteOptions | undefined,
): Promise<boolean> {
  const wanted = expected === undefined ? undefined : encodeValue(expected);
  const next = encodeValue(value);
  return store.atomically(async (attempt) => {
    const held = (await attempt.get(key))?.value;
    const isExpected =
      held === undefined || wanted === undefined ? held === wanted : Buffer.compare(held, wanted) === 0;
    if (isExpected) attempt.put(key, next);
    // Without a write, nothing else would compare the lock.
    else if (options?.lock !== undefined) await requireLock(store, options);
    return isExpected;
  }, options);
}

function putOf(key: Data, value: Data) {
  return { kind: "put", key: keyData(sound("key", key)), value: largeValueData(sound("value", value)) } as const;
}
