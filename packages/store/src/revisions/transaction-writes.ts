/** Determines which keys a transaction may write, before it runs. */
import { byteString } from "@synod/wire";
import { boundsOf, isWithin, type Bounds } from "./ranges.ts";
import { StoreError } from "../format/store-error.ts";
import type { Operation, Transaction } from "../format/types.ts";

interface Writes {
  readonly puts: Map<string, Uint8Array>;
  readonly deletes: Bounds[];
}

/** Refuses a transaction that writes a key twice, or writes a key of a range that it deletes. @throws StoreError */
export function requireSingleWrites({ success, failure }: Transaction): void {
  for (const operations of [success, failure]) {
    // A single operation, such as a put of an etcd client, conflicts with no other.
    if (operations.length > 1 || operations[0]?.kind === "transaction") writesOfList(operations);
  }
}

/** Whether a transaction may write. If not, it can be a query. */
export function mayWrite({ success, failure }: Transaction): boolean {
  return [...success, ...failure].some(
    (each) =>
      each.kind === "put" || each.kind === "delete" || (each.kind === "transaction" && mayWrite(each.transaction)),
  );
}

function writesOfList(operations: readonly Operation[]): Writes {
  const writes: Writes = { puts: new Map(), deletes: [] };
  for (const operation of operations) {
    if (operation.kind === "put") {
      const name = byteString(operation.key);
      requireUnwritten(writes, name, operation.key);
      writes.puts.set(name, operation.key);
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
  for (const { puts, deletes } of lists) {
    for (const [name, key] of puts) requireUnwritten(writes, name, key);
    for (const range of deletes) requireNoPut(writes, range);
  }
  for (const { puts, deletes } of lists) {
    for (const [name, key] of puts) writes.puts.set(name, key);
    writes.deletes.push(...deletes);
  }
}

function requireUnwritten({ puts, deletes }: Writes, name: string, key: Uint8Array): void {
  if (puts.has(name) || deletes.some((range) => isWithin(range, key))) throw new StoreError("duplicateKey");
}

function requireNoPut({ puts }: Writes, range: Bounds): void {
  for (const key of puts.values()) if (isWithin(range, key)) throw new StoreError("duplicateKey");
}
