/**
 * Writes that only the holder of a lock may make. The value of a lock's key begins with the token of its holder, so one
 * transaction compares the token and writes. Thus the store itself refuses a client that has lost the lock and does not
 * know it yet.
 */
import type { Comparison, Transaction } from "@synod/machines";
import type { CallOptions, QueryOptions } from "../base/admission.ts";
import { queryOptions, type Known } from "../base/known-options.ts";
import { showValue } from "../base/numbers.ts";
import { encodeKey, encodeValue } from "../base/texts.ts";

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

/** A copy for a call with several steps, during which the caller may change its object. It includes getters and inherited options. */
export function ownOptions(options: WriteOptions | undefined): WriteOptions {
  const { deadlineMs, signal, lock } = options ?? {};
  return { ...options, ...(deadlineMs !== undefined && { deadlineMs }), ...(signal && { signal }), lock };
}

/** A transaction that runs the given one only if the lock has this holder. @throws RangeError */
export function underLock(lock: LockToken, transaction: Transaction): Transaction {
  return { compare: comparisonsOf(lock), success: [{ kind: "transaction", transaction }], failure: [] };
}

/** Comparisons that are true as long as the lock has this holder. @throws RangeError */
function comparisonsOf({ key, token }: LockToken): readonly Comparison[] {
  if (!Number.isSafeInteger(token)) throw new RangeError(`lock.token: expected an integer, got ${showValue(token)}`);
  // Only the records of this holder are between these two values.
  const range = { key: encodeKey(key), target: "value" } as const;
  return [
    { ...range, is: "greater", operand: encodeValue(`{"token":${token},"id":`) },
    { ...range, is: "less", operand: encodeValue(`{"token":${token},"id;`) },
  ];
}

export const nothingToDo: Transaction = { compare: [], success: [], failure: [] };

/** Only compares the lock. That is a read, but it ignores `staleMs`, because a write depends on it. Rejects with LockLost. */
export function requireLock(
  store: { transact(transaction: Transaction, options: QueryOptions & WriteOptions): Promise<unknown> },
  options: WriteOptions,
): Promise<unknown> {
  return store.transact(nothingToDo, { ...ownOptions(options), staleMs: 0 });
}
