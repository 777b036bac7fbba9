/** The store with revisions, which extends the key-value machine. */
import { byteString, DecodeError, type ByteReader, type ByteWriter } from "@synod/wire";
import { type DueCommand, type Recent, type Touch } from "@synod/replica/internal";
import { ChangesByKey } from "./watches/changes-by-key.ts";
import { writeHistory } from "./watches/history.ts";
import { commandKind, queryKind, replyKind, type ChangePlace } from "./format/key-value.ts";
import type { Lease } from "./leases/leases.ts";
import { Ranges } from "./revisions/ranges.ts";
import type { Revisions } from "./revisions/revisions.ts";
import { compareBytes } from "./memory/sorted-keys.ts";
import { encodeCompact, encodeExpire } from "./format/commands.ts";
import { SinglePut } from "./format/single-put.ts";
import { StoreError } from "./format/store-error.ts";
import { readNumber, readRange, readTransaction, writeNumber } from "./format/transactions.ts";
import { operationReply, writeStoreError } from "./format/replies.ts";
import type { Transaction } from "./format/types.ts";
import { writeNewest } from "./legacy/newest-values.ts";
import { mayWrite } from "./revisions/transaction-writes.ts";
import { Transactions } from "./revisions/transactions.ts";

const commands = [
  commandKind.transaction,
  commandKind.compact,
  commandKind.grant,
  commandKind.revoke,
  commandKind.renew,
  commandKind.expire,
  commandKind.retain,
] as const;
const queries = [queryKind.transaction, queryKind.range, queryKind.history, queryKind.lease, queryKind.leases] as const;
type StoreCommand = (typeof commands)[number];
type StoreQuery = (typeof queries)[number];

/** Whether a command of this kind requires revisions. */
export function isStoreCommand(kind: number): kind is StoreCommand {
  return commands.some((each) => each === kind);
}

/** Whether a query of this kind requires revisions. */
export function isStoreQuery(kind: number): kind is StoreQuery {
  return queries.some((each) => each === kind);
}

const singlePut = new SinglePut();

export class Store {
  readonly revisions: Revisions;
  readonly #ranges: Ranges;
  readonly #byKey: ChangesByKey;
  readonly #transactions: Transactions;

  readonly #commands: Readonly<Record<StoreCommand, (command: ByteReader, reply: ByteWriter) => void>> = {
    [commandKind.transaction]: (command, reply) => this.#transact(command, reply),
    [commandKind.compact]: (command, reply) => this.#compact(command, reply),
    [commandKind.grant]: (command, reply) => this.#grant(command, reply),
    [commandKind.revoke]: (command, reply) => this.#revoke(command, reply),
    [commandKind.renew]: (command, reply) => this.#renew(command, reply),
    [commandKind.expire]: (command, reply) => this.#expire(command, reply),
    [commandKind.retain]: (command, reply) => this.#retain(command, reply),
  };
  readonly #queries: Readonly<Record<StoreQuery, (query: ByteReader, reply: ByteWriter, recent: Recent) => void>> = {
    [queryKind.transaction]: (query, reply) => this.#ask(query, reply),
    [queryKind.range]: (query, reply) => this.#range(query, reply),
    [queryKind.history]: (query, reply, recent) => this.#history(query, reply, recent),
    [queryKind.lease]: (query, reply, recent) => this.#leaseInfo(query, reply, recent),
    [queryKind.leases]: (query, reply) => this.#allLeases(query, reply),
  };

  constructor(revisions: Revisions) {
    this.revisions = revisions;
    this.#ranges = new Ranges(revisions);
    this.#byKey = new ChangesByKey(revisions);
    this.#transactions = new Transactions(revisions, this.#ranges);
  }

  /**
   * The commands that will be due: the expiry of each lease, unless it is renewed, and the compaction of old changes.
   */
  *expiries(): Generator<DueCommand, undefined> {
    yield* this.#compactions();
    for (const { id, ttlSeconds, renewal, expiry } of this.revisions.leases.each()) {
      const write = (command: ByteWriter): void => encodeExpire(command, id, renewal);
      yield { name: expiry, afterMs: 1000 * ttlSeconds, write };
    }
    return undefined;
  }

  /** Applies a command after its kind. @throws LimitError, DecodeError; then nothing has changed */
  apply(kind: StoreCommand, command: ByteReader, reply: ByteWriter): void {
    if (kind === commandKind.transaction && singlePut.read(command)) this.#put(singlePut, command.source, reply);
    else refusing(reply, () => this.#commands[kind](command, reply));
  }

  /** Answers a query after its kind. @throws DecodeError */
  query(kind: StoreQuery, query: ByteReader, reply: ByteWriter, recent: Recent): void {
    refusing(reply, () => this.#queries[kind](query, reply, recent));
  }

  /**
   * Lists compactions to at most 16 revisions. Each is due when the host has seen it for long enough. The listed
   * revisions stay the same while the store is written, so that the host can measure their age.
   */
  *#compactions(): Generator<DueCommand, undefined> {
    const { current, compacted, retention } = this.revisions;
    const { seconds = 0 } = retention;
    if (seconds === 0 || current === compacted) return undefined;
    const step = 2 ** Math.max(0, Math.floor(Math.log2(current - compacted)) - 3);
    for (let revision = (Math.floor(compacted / step) + 1) * step; revision <= current; revision += step) {
      const write = (command: ByteWriter): void => encodeCompact(command, revision);
      yield { name: `revision ${revision}`, afterMs: 1000 * seconds, write };
    }
    return undefined;
  }

  #put({ keyStart, keyEnd, valueStart, valueEnd }: SinglePut, source: Uint8Array, reply: ByteWriter): void {
    const { revisions } = this;
    const found = revisions.state.find(source, keyStart, keyEnd);
    revisions.put(found, source, keyStart, keyEnd, source, valueStart, valueEnd);
    revisions.commit();
    reply.u8(replyKind.transaction);
    reply.integer(revisions.current);
    reply.u8(1);
    reply.u32(1);
    reply.u8(operationReply.put);
    reply.u8(0);
  }

  #transact(command: ByteReader, reply: ByteWriter): void {
    const transaction = readTransaction(command);
    command.end("transaction");
    reply.u8(replyKind.transaction);
    this.#transactions.apply(transaction, reply);
  }

  /** Answers a transaction that is a query. One that may write is refused. @throws StoreError, DecodeError */
  #ask(query: ByteReader, reply: ByteWriter): void {
    const at = query.offset;
    const transaction = readTransaction(query);
    query.end("transaction");
    if (mayWrite(transaction)) throw new DecodeError("transaction", at, "no writes in a query");
    reply.u8(replyKind.transaction);
    this.#transactions.apply(transaction, reply);
  }

  /** @throws StoreError, DecodeError */
  #range(query: ByteReader, reply: ByteWriter): void {
    const request = readRange(query);
    query.end("range");
    reply.u8(replyKind.range);
    this.#ranges.write(request, reply);
  }

  /** Forgets everything before a revision. @throws StoreError, DecodeError */
  #compact(command: ByteReader, reply: ByteWriter): void {
    const revision = command.integer("revision");
    command.end("compact");
    this.revisions.compact(revision);
    this.#writeRevision(reply);
  }

  /** Sets how many earlier changes are kept, unless they are compacted. @throws DecodeError */
  #retain(command: ByteReader, reply: ByteWriter): void {
    const retention = {
      changes: command.integer("changes"),
      sizeBytes: command.integer("bytes"),
      seconds: command.integer("seconds"),
    };
    command.end("retain");
    this.revisions.retention = retention;
    this.#writeRevision(reply);
  }

  /** @throws StoreError, DecodeError */
  #history(query: ByteReader, reply: ByteWriter, recent: Recent): void {
    writeHistory(this.revisions, this.#ranges, this.#byKey, query, recent, reply);
  }

  /** @throws StoreError, DecodeError */
  #grant(command: ByteReader, reply: ByteWriter): void {
    const asked = readNumber(command, "lease");
    const at = command.offset;
    const ttlSeconds = command.integer("seconds to live");
    if (ttlSeconds < 1) throw new DecodeError("seconds to live", at, "at least 1");
    command.end("grant");
    const { leases } = this.revisions;
    if (leases.get(asked) !== undefined) throw new StoreError("leaseExists");
    const id = asked === 0n ? leases.freeId : asked;
    leases.add(id, ttlSeconds);
    this.#writeLease(this.#lease(id), false, reply);
  }

  /** Ends a lease: all of its keys are deleted in one revision. @throws StoreError, DecodeError */
  #revoke(command: ByteReader, reply: ByteWriter): void {
    const id = readNumber(command, "lease");
    command.end("revoke");
    this.#end(this.#lease(id));
    this.#writeRevision(reply);
  }

  /** @throws StoreError, DecodeError */
  #renew(command: ByteReader, reply: ByteWriter): void {
    const id = readNumber(command, "lease");
    command.end("renew");
    const lease = this.#lease(id);
    this.revisions.leases.renew(lease);
    this.#writeLease(lease, false, reply);
  }

  /** Ends a lease unless it was renewed since this was proposed. @throws DecodeError */
  #expire(command: ByteReader, reply: ByteWriter): void {
    const [id, renewal] = [readNumber(command, "lease"), command.integer("renewal")];
    command.end("expire");
    const lease = this.revisions.leases.get(id);
    if (lease?.renewal === renewal) this.#end(lease);
    this.#writeRevision(reply);
  }

  /** @throws StoreError, DecodeError */
  #leaseInfo(query: ByteReader, reply: ByteWriter, recent: Recent): void {
    const [id, withKeys] = [readNumber(query, "lease"), query.flag("with keys")];
    query.end("lease");
    const lease = this.#lease(id);
    this.#writeLease(lease, withKeys, reply, recent.ageMs?.(lease.expiry));
  }

  /** @throws DecodeError */
  #allLeases(query: ByteReader, reply: ByteWriter): void {
    query.end("leases");
    const all = this.revisions.leases.all();
    reply.u8(replyKind.leases);
    reply.u32(all.length);
    for (const { id } of all) writeNumber(reply, id, "lease");
  }

  /** Answers `changes` for watches that receive only the newest value. */
  newest(prefix: Uint8Array, from: ChangePlace, recent: Recent, reply: ByteWriter): "some" | "none" | "forgotten" {
    return writeNewest(this.revisions, this.#byKey, prefix, from, recent, reply);
  }

  #lease(id: bigint): Lease {
    const lease = this.revisions.leases.get(id);
    if (lease === undefined) throw new StoreError("noLease");
    return lease;
  }

  #end(lease: Lease): void {
    for (const entry of this.#entriesOf(lease)) this.revisions.deleteEntry(entry);
    this.revisions.leases.delete(lease.id);
    this.revisions.commit();
  }

  /** The entries of a lease, in the order of their keys. The order of their numbers differs between replicas. */
  #entriesOf({ entries }: Lease): readonly number[] {
    const { entries: stored } = this.revisions.state;
    const keys = Array.from(entries, (entry) => ({ entry, key: stored.key(entry) }));
    return keys.sort((one, other) => compareBytes(one.key, other.key, 0, other.key.length)).map(({ entry }) => entry);
  }

  #writeRevision(reply: ByteWriter): void {
    reply.u8(replyKind.revision);
    reply.integer(this.revisions.current);
  }

  /** @param ageMs the time since the last renewal */
  #writeLease(lease: Lease, withKeys: boolean, reply: ByteWriter, ageMs = 0): void {
    reply.u8(replyKind.lease);
    writeNumber(reply, lease.id, "lease");
    reply.integer(lease.ttlSeconds);
    reply.integer(Math.max(0, 1000 * lease.ttlSeconds - Math.round(ageMs)));
    const entries = withKeys ? this.#entriesOf(lease) : [];
    reply.u32(entries.length);
    for (const entry of entries) reply.bytes(this.revisions.state.entries.key(entry));
  }
}

/** Runs an operation that the store may refuse. In that case, the reason becomes the reply. */
function refusing(reply: ByteWriter, act: () => void): void {
  const at = reply.length;
  try {
    act();
  } catch (failure) {
    if (!(failure instanceof StoreError)) throw failure;
    reply.truncate(at);
    writeStoreError(reply, failure);
  }
}

/**
 * Reports the parts of the state that a command or query may use: for a transaction the written keys, otherwise
 * everything.
 */
export function storeTouches(kind: number, command: ByteReader, touch: Touch): void {
  if (kind === commandKind.transaction && singlePut.read(command)) {
    touch(undefined, false);
    touch(byteString(command.source, singlePut.keyStart, singlePut.keyEnd), true);
  } else if (kind === commandKind.transaction) transactionTouches(readTransaction(command), touch);
  else touch(undefined, writingKinds.has(kind));
}

const writingKinds: ReadonlySet<number> = new Set([commandKind.begin, commandKind.revoke, commandKind.expire]);

function transactionTouches(transaction: Transaction, touch: Touch): void {
  touch(undefined, false);
  for (const operation of [...transaction.success, ...transaction.failure]) {
    const { kind } = operation;
    if (kind === "transaction") transactionTouches(operation.transaction, touch);
    else if (kind === "put") touch(byteString(operation.key), true);
    else if (kind === "delete") touch(operation.end === undefined ? byteString(operation.key) : undefined, true);
  }
}
