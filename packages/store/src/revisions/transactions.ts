/** Applies transactions. Everything in a transaction is checked first, so that a refused one changes nothing. */
import { limits } from "@synod/protocol";
import { byteString, type ByteWriter } from "@synod/wire/internal";
import { deadlineId, deadlineMs, isDeadline } from "../leases/deadlines.ts";
import { refuseEarlierHolder } from "./earlier-locks.ts";
import { absent } from "../memory/key-table.ts";
import { tooLargeToStore } from "@synod/replica/internal";
import { writeLeftOut } from "../format/paged-transactions.ts";
import type { Ranges } from "./ranges.ts";
import { leaseBytes, type Revisions } from "./revisions.ts";
import { StoreError } from "../format/store-error.ts";
import { numberOf } from "../format/transactions.ts";
import { operationReply } from "../format/replies.ts";
import type { Comparison, DeleteOperation, Operation, PutOperation, Transaction } from "../format/types.ts";
import { entryBytes } from "../memory/stored-entries.ts";
import { newStamp } from "../memory/versions.ts";
import { requireSingleWrites } from "./transaction-writes.ts";

/** A transaction with the list of operations to run, which the comparisons have chosen before anything changes. */
interface Chosen {
  readonly succeeded: boolean;
  readonly operations: readonly Operation[];
  /** The same for each transaction among the operations. */
  readonly nested: ReadonlyMap<Transaction, Chosen>;
}

/** Where a reply is full, and whether results that do not fit are left out for the client to read. */
export interface Room {
  readonly end: number;
  readonly isPaged: boolean;
}

const noNested: Chosen["nested"] = new Map();

/** A result of this size is never left out, because that would save nothing. */
const smallBytes = 128;

/** The limit for a key and its value together. A change with its previous record then fits into an answer. */
export const recordBytes = limits.largeStoredBytes + 128 * 1024;

export class Transactions {
  readonly #revisions: Revisions;
  readonly #ranges: Ranges;
  readonly #stamp = newStamp();
  /** The time in the log; 0 if it has none. */
  #nowMs = 0;

  constructor(revisions: Revisions, ranges: Ranges) {
    this.#revisions = revisions;
    this.#ranges = ranges;
  }

  /** @throws StoreError, LimitError when it is refused */
  apply(transaction: Transaction, reply: ByteWriter, room: Room, nowMs: number): void {
    this.#nowMs = nowMs;
    requireSingleWrites(transaction);
    const chosen = this.#choose(transaction);
    this.#require(chosen);
    this.#requireRoom(chosen);
    this.#run(chosen, reply, room);
    this.#revisions.commit();
  }

  #choose({ compare, success, failure }: Transaction): Chosen {
    const succeeded = compare.every((each) => this.#holds(each));
    const operations = succeeded ? success : failure;
    let nested: Map<Transaction, Chosen> | undefined;
    for (const each of operations) {
      if (each.kind === "transaction") (nested ??= new Map()).set(each.transaction, this.#choose(each.transaction));
    }
    return { succeeded, operations, nested: nested ?? noNested };
  }

  #holds(comparison: Comparison): boolean {
    const { target, is, operand } = comparison;
    if (target === "lock")
      return isRelated(is, this.#revisions.locks.isHeld(byteString(comparison.key), Number(operand)) ? 0 : NaN);
    let isEmpty = true;
    for (const entry of this.#ranges.now(comparison)) {
      isEmpty = false;
      if (!isRelated(is, this.#compare(entry, target, operand))) return false;
    }
    // All numbers of a missing key are 0. A comparison with a missing value is always false.
    return !isEmpty || (target !== "value" && isRelated(is, compareNumbers(0n, numberIn(target, operand as bigint))));
  }

  /** Negative when the entry has a lower value than the operand, positive when it has a higher one. */
  #compare(entry: number, target: Exclude<Comparison["target"], "lock">, operand: Comparison["operand"]): number {
    const { entries } = this.#revisions.state;
    if (typeof operand === "object") return entries.versions.compareValue(entries.place(entry), operand);
    const stamp = this.#stamp;
    this.#revisions.readStamp(entries.place(entry), stamp);
    const held = {
      version: stamp.version,
      createRevision: stamp.created,
      modRevision: stamp.modified,
      lease: numberOf(stamp.leaseLow, stamp.leaseHigh),
      value: 0,
    }[target === "signedLease" ? "lease" : target];
    return compareNumbers(numberIn(target, held), numberIn(target, operand));
  }

  /** Throws when an operation is not possible. @throws StoreError, LimitError */
  #require({ operations, nested }: Chosen): void {
    for (const operation of operations) {
      if (operation.kind === "range") this.#ranges.requireRevision(operation.revision);
      else if (operation.kind === "put") this.#requirePut(operation);
      else if (operation.kind === "transaction") this.#require(chosenOf(nested, operation.transaction));
    }
  }

  #requirePut({ key, value, lease = 0n, keepValue, keepLease }: PutOperation): void {
    if (value.length > limits.largeStoredBytes) throw tooLargeToStore(value.length);
    if (key.length + value.length > recordBytes) throw tooLargeToStore(key.length + value.length);
    const { state, leases } = this.#revisions;
    if ((keepValue === true || keepLease === true) && state.find(key, 0, key.length) === absent) {
      throw new StoreError("noKey");
    }
    if (key[0] === 0) refuseEarlierHolder(this.#revisions, value);
    if (lease === 0n || keepLease === true || leases.get(lease) !== undefined) return;
    if (!isDeadline(lease) || deadlineMs(lease) <= this.#nowMs) throw new StoreError("noLease");
  }

  /** @throws StoreError if the transaction adds more than the quota allows */
  #requireRoom(chosen: Chosen): void {
    const { state } = this.#revisions;
    const operations = operationsOf(chosen);
    let maxBytes = 0;
    for (const each of operations)
      if (each.kind === "put") maxBytes += entryBytes + leaseBytes + each.key.length + each.value.length;
    if (this.#revisions.hasRoom(maxBytes)) return;
    let addedBytes = 0;
    for (const operation of operations) {
      if (operation.kind !== "put") continue;
      const { key, value, lease = 0n, ttlMs, keepValue } = operation;
      const found = state.find(key, 0, key.length);
      if ((ttlMs !== undefined || isDeadline(lease)) && !isDeadline(this.#leaseOf(found))) addedBytes += leaseBytes;
      if (keepValue === true) continue;
      addedBytes += value.length + (found === absent ? entryBytes + key.length : -state.entries.valueBytes(found));
    }
    if (addedBytes <= 0 || this.#revisions.hasRoom(addedBytes)) return;
    const deleted = new Set(operations.flatMap((each) => (each.kind === "delete" ? [...this.#ranges.now(each)] : [])));
    for (const entry of deleted) addedBytes -= state.entries.bytesOf(entry);
    this.#revisions.requireRoom(addedBytes);
  }

  #leaseOf(entry: number): bigint {
    if (entry === absent) return 0n;
    this.#revisions.readStamp(this.#revisions.state.entries.place(entry), this.#stamp);
    return numberOf(this.#stamp.leaseLow, this.#stamp.leaseHigh);
  }

  #run({ succeeded, operations, nested }: Chosen, reply: ByteWriter, room: Room): void {
    const revisionAt = reply.length;
    reply.integer(0);
    reply.u8(succeeded ? 1 : 0);
    reply.u32(operations.length);
    for (const operation of operations) {
      if (operation.kind !== "transaction") this.#runOne(operation, reply, room);
      else {
        reply.u8(operationReply.transaction);
        this.#run(chosenOf(nested, operation.transaction), reply, room);
      }
    }
    reply.setInteger(revisionAt, this.#revisions.visible);
  }

  /** Without pages, a result above the room is cut, and the replica reports that the reply is too large. */
  #runOne(operation: Exclude<Operation, { kind: "transaction" }>, reply: ByteWriter, room: Room): void {
    const revisions = this.#revisions;
    const { current, written } = revisions;
    const at = reply.length;
    const end = room.isPaged ? Math.max(room.end, at + smallBytes) : room.end;
    reply.u8(operationReply[operation.kind]);
    let isCut = false;
    if (operation.kind === "put") this.#put(operation, reply);
    else if (operation.kind === "delete") this.#delete(operation, reply, end);
    else isCut = this.#ranges.write(operation, reply, end + 1 - reply.length);
    if (!room.isPaged || (reply.length <= end && !isCut)) return;
    reply.truncate(at);
    writeLeftOut(reply, current, written, revisions.written - written);
    revisions.holds.add(Math.min(current, (operation.kind === "range" && operation.revision) || current));
  }

  #put(operation: PutOperation, reply: ByteWriter): void {
    const { key, ttlMs, previous, keepValue, keepLease } = operation;
    const { state } = this.#revisions;
    const found = state.find(key, 0, key.length);
    const isTold = previous === true && found !== absent;
    reply.u8(isTold ? 1 : 0);
    if (isTold) this.#ranges.writeRecord(state.entries.place(found), reply);
    const given = ttlMs === undefined ? (operation.lease ?? 0n) : deadlineId(this.#nowMs + ttlMs);
    const lease = keepLease === true ? this.#leaseOf(found) : given;
    const leaseLow = lease === 0n ? 0 : Number(lease & 0xffffffffn);
    const leaseHigh = lease === 0n ? 0 : Number(lease >> 32n);
    const value = keepValue === true ? state.entries.value(found) : operation.value;
    this.#revisions.put(found, key, 0, key.length, value, 0, value.length, leaseLow, leaseHigh);
  }

  #delete(operation: DeleteOperation, reply: ByteWriter, end: number): void {
    const found = [...this.#ranges.now(operation)];
    reply.integer(found.length);
    const countAt = reply.length;
    reply.u32(0);
    let told = 0;
    for (const entry of found) {
      if (operation.previous !== true || reply.length > end) break;
      this.#ranges.writeRecord(this.#revisions.state.entries.place(entry), reply);
      told += 1;
    }
    reply.setU32(countAt, told);
    this.#revisions.deleteAll(found);
  }
}

/** The operations that will run, also those of nested transactions. */
function operationsOf({ operations, nested }: Chosen): readonly Operation[] {
  if (nested.size === 0) return operations;
  return operations.flatMap((each) =>
    each.kind === "transaction" ? operationsOf(chosenOf(nested, each.transaction)) : each,
  );
}

function chosenOf(nested: Chosen["nested"], transaction: Transaction): Chosen {
  const chosen = nested.get(transaction);
  if (chosen === undefined) throw new TypeError("a transaction that was not examined before");
  return chosen;
}

function isRelated(is: Comparison["is"], difference: number): boolean {
  if (is === "equal") return difference === 0;
  if (is === "notEqual") return difference !== 0;
  return is === "greater" ? difference > 0 : difference < 0;
}

function compareNumbers(one: bigint, other: bigint): number {
  return one < other ? -1 : one > other ? 1 : 0;
}

function numberIn(target: Comparison["target"], number: number | bigint): bigint {
  return target === "signedLease" ? BigInt.asIntN(64, BigInt(number)) : BigInt(number);
}
