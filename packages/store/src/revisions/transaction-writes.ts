/** Determines which keys a transaction may write, before it runs. */
import { byteString } from "@synod/wire";
import { boundsOf, isWithin, type Bounds } from "./bounds.ts";
import { compareBytes } from "../memory/sorted-keys.ts";
import { StoreError } from "../format/store-error.ts";
import type { Operation, Transaction } from "../format/types.ts";

const fewPuts = 8;

interface Writes {
  readonly puts: Map<string, Uint8Array>;
  /** Deletes of single keys, by name like the puts. They need no search. */
  readonly deletedKeys: Set<string>;
  readonly deletes: Bounds[];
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
  const writes: Writes = { puts: new Map(), deletedKeys: new Set(), deletes: [] };
  for (const operation of operations) {
    if (operation.kind === "put") {
      const name = byteString(operation.key);
      requireUnwritten(writes, name, operation.key);
      writes.puts.set(name, operation.key);
    } else if (operation.kind === "delete" && operation.end === undefined) {
      const name = byteString(operation.key);
      if (writes.puts.has(name)) throw new StoreError("duplicateKey");
      writes.deletedKeys.add(name);
    } else if (operation.kind === "delete") {
      const range = boundsOf(operation);
      requireNoPut(writes, range);
      writes.deletes.push(range);
    } else if (operation.kind === "transaction") addNested(writes, operation.transaction);
  }
  return writes;
}

/** Only one of the two lists runs, so both may write the same key. */
function addNested(writes: Writes, { success, failure }: Transaction): void {
  const lists = [writesOfList(success), writesOfList(failure)];
  for (const { puts, deletedKeys, deletes } of lists) {
    for (const [name, key] of puts) requireUnwritten(writes, name, key);
    for (const name of deletedKeys) if (writes.puts.has(name)) throw new StoreError("duplicateKey");
    for (const range of deletes) requireNoPut(writes, range);
  }
  for (const { puts, deletedKeys, deletes } of lists) {
    for (const [name, key] of puts) writes.puts.set(name, key);
    for (const name of deletedKeys) writes.deletedKeys.add(name);
    writes.deletes.push(...deletes);
  }
}

function requireUnwritten({ puts, deletedKeys, deletes }: Writes, name: string, key: Uint8Array): void {
  if (puts.has(name) || deletedKeys.has(name) || deletes.some((range) => isWithin(range, key)))
    throw new StoreError("duplicateKey");
}

function requireNoPut({ puts }: Writes, range: Bounds): void {
  for (const key of puts.values()) if (isWithin(range, key)) throw new StoreError("duplicateKey");
}
