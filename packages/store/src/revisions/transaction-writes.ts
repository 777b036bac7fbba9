/** Determines which keys a transaction may write, before it runs. */
import { byteString } from "@synod/wire";
import { boundsOf, isWithin, type Bounds } from "./ranges.ts";
import { StoreError } from "../format/store-error.ts";
import type { Operation, Transaction } from "../format/types.ts";

interface Writes {
  readonly puts: ReadonlyMap<string, Uint8Array>;
  readonly deletes: readonly Bounds[];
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
  const puts = new Map<string, Uint8Array>();
  const deletes: Bounds[] = [];
  for (const operation of operations) {
    const more = writesOf(operation);
    for (const [name, key] of more.puts) {
      if (puts.has(name) || deletes.some((range) => isWithin(range, key))) throw new StoreError("duplicateKey");
    }
    for (const range of more.deletes) {
      for (const key of puts.values()) if (isWithin(range, key)) throw new StoreError("duplicateKey");
    }
    for (const [name, key] of more.puts) puts.set(name, key);
    deletes.push(...more.deletes);
  }
  return { puts, deletes };
}

function writesOf(operation: Operation): Writes {
  switch (operation.kind) {
    case "put":
      return { puts: new Map([[byteString(operation.key), operation.key]]), deletes: [] };
    case "delete":
      return { puts: new Map(), deletes: [boundsOf(operation)] };
    case "range":
      return { puts: new Map(), deletes: [] };
    case "transaction": {
      // Only one of the two lists runs, so both may write the same key.
      const [one, other] = [writesOfList(operation.transaction.success), writesOfList(operation.transaction.failure)];
      return { puts: new Map([...one.puts, ...other.puts]), deletes: [...one.deletes, ...other.deletes] };
    }
  }
}
