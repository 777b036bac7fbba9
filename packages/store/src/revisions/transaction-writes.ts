/** Determines which keys a transaction may write, before it runs. */
import { byteString } from "@synod/wire/internal";
import { boundsOf } from "./bounds.ts";
import { compareBytes } from "../memory/sorted-keys.ts";
import { StoreError } from "../format/store-error.ts";
import type { Operation, Transaction } from "../format/types.ts";

const fewPuts = 8;

/**
 * A write has the position of its operation in the list. Writes with the same position do not conflict: they are in one nested
 * transaction, whose lists are checked by themselves, and of which only one runs.
 */
interface Put {
  readonly key: string;
  readonly position: number;
}

interface Delete {
  readonly start: string;
  readonly end: string | undefined;
  readonly position: number;
}

interface Writes {
  readonly puts: Put[];
  readonly deletes: Delete[];
}

/** Refuses a transaction that writes a key twice, or writes a key of a range that it deletes. @throws StoreError */
export function requireSingleWrites({ success, failure }: Transaction): void {
  if (mayConflict(success)) writesOfList(success);
  if (mayConflict(failure)) writesOfList(failure);
}

/** Most lists have one operation, or a few puts. Comparing their keys with each other is faster than collecting them. */
function mayConflict(operations: readonly Operation[]): boolean {
  if (operations.length <= 1) return operations[0]?.kind === "transaction";
  if (operations.length > fewPuts) return true;
  const keys: Uint8Array[] = [];
  for (const operation of operations) {
    if (operation.kind !== "put") return true;
    for (const key of keys) if (compareBytes(operation.key, key, 0, key.length) === 0) return true;
    keys.push(operation.key);
  }
  return false;
}

/** Whether a transaction may write. If not, it can be a query. */
export function mayWrite({ success, failure }: Transaction): boolean {
  return success.some(isWrite) || failure.some(isWrite);
}

function isWrite(operation: Operation): boolean {
  return operation.kind === "transaction" ? mayWrite(operation.transaction) : operation.kind !== "range";
}

function writesOfList(operations: readonly Operation[]): Writes {
  const writes: Writes = { puts: [], deletes: [] };
  for (const [position, operation] of operations.entries()) {
    if (operation.kind === "put") writes.puts.push({ key: byteString(operation.key), position });
    else if (operation.kind === "delete") {
      const { start, end } = boundsOf(operation);
      writes.deletes.push({ start: byteString(start), end: end && byteString(end), position });
    } else if (operation.kind === "transaction") {
      for (const list of [operation.transaction.success, operation.transaction.failure]) {
        const { puts, deletes } = writesOfList(list);
        for (const put of puts) writes.puts.push({ ...put, position });
        for (const range of deletes) writes.deletes.push({ ...range, position });
      }
    }
  }
  if (hasConflict(writes)) throw new StoreError("duplicateKey");
  return writes;
}

/** Sorts the puts, because comparing each of them with each delete would block a node. */
function hasConflict({ puts, deletes }: Writes): boolean {
  puts.sort((one, other) => (one.key < other.key ? -1 : one.key > other.key ? 1 : 0));
  /** For each put, the next one of another operation. */
  const others = Array.from<Put | undefined>({ length: puts.length });
  for (let at = puts.length - 2; at >= 0; at--) {
    const put = puts[at];
    const next = puts[at + 1];
    others[at] = next?.position === put?.position ? others[at + 1] : next;
    if (others[at]?.key === put?.key) return true;
  }
  return deletes.some(({ start, end, position }) => {
    const at = firstFrom(puts, start);
    const put = puts[at]?.position === position ? others[at] : puts[at];
    return put !== undefined && (end === undefined || put.key < end);
  });
}

/** The index of the first put whose key is not below this one, by binary search. */
function firstFrom(puts: readonly Put[], key: string): number {
  let low = 0;
  let high = puts.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((puts[middle]?.key ?? key) < key) low = middle + 1;
    else high = middle;
  }
  return low;
}
