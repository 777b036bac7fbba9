/**
 * Writes that only the holder of a lock may make. One transaction compares the token and writes. Thus the store itself refuses a
 * client that has lost the lock and does not know it yet.
 */
import { type CallOptions, type QueryOptions, queryOptions, type Known, showValue } from "@synod/calls/internal";
import type { LeaseRecord, Transaction } from "@synod/store";
import { encodeKey } from "../base/texts.ts";

/** The name of a lock, and the token of its holder. */
export interface LockToken {
  readonly key: string;
  readonly token: number;
}

export interface WriteOptions extends CallOptions {
  /**
   * Writes only if this lock still has this holder. Otherwise the call rejects with LockLost, and nothing has changed.
   */
  readonly lock?: LockToken | undefined;
}

/**
 * What every call of the store accepts, so that a program can pass one object to its reads and its writes. A read needs
 * no lock, and a write is never stale.
 */
export const storeOptions: Known<QueryOptions & WriteOptions> = { ...queryOptions, lock: true };

export interface PutOptions extends WriteOptions {
  /** Deletes the key after this many milliseconds, unless it is put again. Time in which the cluster is down counts. */
  readonly ttlMs?: number | undefined;
  /** Deletes the key when this lease ends. Takes a lease or its id. */
  readonly lease?: bigint | Pick<LeaseRecord, "id"> | undefined;
}

export const putOptions: Known<PutOptions> = { ttlMs: true, lease: true, ...storeOptions };

/** A copy for a call with several steps, during which the caller may change its object. It includes getters and inherited options. */
export function ownOptions(options: WriteOptions | undefined): WriteOptions {
  const { deadlineMs, signal, lock } = options ?? {};
  return { ...options, ...(deadlineMs !== undefined && { deadlineMs }), ...(signal && { signal }), lock };
}

/** A transaction that runs the given one only if the lock has this holder. @throws RangeError */
export function underLock({ key, token }: LockToken, transaction: Transaction): Transaction {
  if (!Number.isSafeInteger(token)) throw new RangeError(`lock.token: expected an integer, got ${showValue(token)}`);
  const compare = [{ key: encodeKey(key), target: "lock", is: "equal", operand: Math.max(token, 0) }] as const;
  return { compare, success: [{ kind: "transaction", transaction }], failure: [] };
}

export const nothingToDo: Transaction = { compare: [], success: [], failure: [] };

/** Only compares the lock. That is a read, but it ignores `staleMs`, because a write depends on it. Rejects with LockLost. */
export function requireLock(
  store: { transact(transaction: Transaction, options: QueryOptions & WriteOptions): Promise<unknown> },
  options: WriteOptions,
): Promise<unknown> {
  return store.transact(nothingToDo, { ...ownOptions(options), staleMs: 0 });
}
