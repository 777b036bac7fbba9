/** The store: passes each command and query to the part that serves it. */
import { limits } from "@synod/protocol";
import { RefusalError, type DueCommand, type DueHost, type NextPart, type Recent } from "@synod/replica/internal";
import { DecodeError, type ByteReader, type ByteWriter } from "@synod/wire";
import { storeVersion, type Contents } from "./contents.ts";
import { readImport, writeStatus, type StoreStatus } from "./format/administration.ts";
import { encodeCompact } from "./format/commands.ts";
import { readIfAccounts } from "./format/if-accounts.ts";
import { commandKind, queryKind, replyKind } from "./format/key-value.ts";
import { writeStoreError } from "./format/replies.ts";
import { revisedParts } from "./snapshot.ts";
import { StoreError } from "./format/store-error.ts";
import { readRange, readTransaction } from "./format/transactions.ts";
import type { Transaction } from "./format/types.ts";
import { KeyCalls, type KeyWrites } from "./calls/key-calls.ts";
import { LeaseCalls } from "./calls/lease-calls.ts";
import { LockCalls } from "./calls/lock-calls.ts";
import { absent } from "./memory/key-table.ts";
import type { KeyValueState } from "./memory/key-value-state.ts";
import { entryBytes } from "./memory/stored-entries.ts";
import { refuseEarlierHolder } from "./revisions/earlier-locks.ts";
import { importChanges } from "./revisions/imports.ts";
import { maxQuotaBytes, minQuotaBytes } from "./revisions/quota.ts";
import { pageBytes, Ranges } from "./revisions/ranges.ts";
import type { Revisions } from "./revisions/revisions.ts";
import { mayWrite } from "./revisions/transaction-writes.ts";
import { Transactions } from "./revisions/transactions.ts";
import { ChangesByKey } from "./watches/changes-by-key.ts";
import { writeHistory } from "./watches/history.ts";
import { deletedSince } from "./watches/touches.ts";

/** The format of this store's snapshots. A node also uses this name to report that it can run the store. */
export const storeFormat = `store ${storeVersion}`;

/** The room for the results of all commands in one request. Replicas remember them, so it is small. */
const commandResultBytes = 128 * 1024;

/** A long poll for the accounts waits for this part of the state. No key has this name, because keys consist of bytes. */
const accountsPart = "\u0101";

export class Store implements KeyWrites {
  readonly format: string = storeFormat;
  readonly maxKeyBytes: number = limits.largeStoredBytes;
  readonly maxValueBytes = limits.largeStoredBytes;
  readonly contents: Contents;
  readonly state: KeyValueState;
  readonly keys: KeyCalls;
  readonly #revisions: Revisions;
  readonly #ranges: Ranges;
  readonly #transactions: Transactions;
  readonly #leases: LeaseCalls;
  readonly #locks: LockCalls;
  readonly #byKey: ChangesByKey;
  /** The last slot with a write of the accounts or an import. Neither names its parts, and they do more than delete keys. */
  #administeredSlot: number | undefined;

  constructor(contents: Contents) {
    const { revisions } = contents;
    this.contents = contents;
    this.state = revisions.state;
    this.keys = new KeyCalls(this);
    this.#revisions = revisions;
    this.#ranges = new Ranges(revisions);
    this.#transactions = new Transactions(revisions, this.#ranges);
    this.#leases = new LeaseCalls(revisions, contents.version >= 2);
    this.#locks = new LockCalls(revisions);
    this.#byKey = new ChangesByKey(revisions);
  }

  /**
   * Applies a command after its kind.
   *
   * @param nowMs the time in the log; 0 if it has none
   * @throws LimitError, DecodeError; then nothing has changed
   */
  apply(kind: number, command: ByteReader, reply: ByteWriter, slot: number | undefined, nowMs: number): void {
    this.#revisions.enter(slot);
    if (kind === commandKind.writeAccounts || kind === commandKind.import) this.#administeredSlot = slot;
    // A new leader may have lost the slot before. An old time would end the key too early.
    if (kind === commandKind.timedTransaction && (nowMs === 0 || (slot ?? 0) > this.contents.timedSlot + 1))
      throw new RefusalError(
        "ttlMs needs the leader's time, which the log lacks here: nothing has changed, so call again",
      );
    const at = reply.length;
    try {
      if (kind === commandKind.put) this.keys.put(command, reply);
      else if (kind >= commandKind.takeLock && kind <= commandKind.expireLock)
        this.#locks.apply(kind, command, reply, slot);
      else this.#command(kind, command, reply, nowMs);
    } catch (failure) {
      refuse(failure, reply, at);
    }
  }

  /** Answers a query after its kind. @throws DecodeError */
  query(kind: number, query: ByteReader, reply: ByteWriter, recent: Recent, nowMs: number): void {
    const at = reply.length;
    const { examined } = this.#ranges;
    try {
      this.#query(kind, query, reply, recent, nowMs);
    } catch (failure) {
      refuse(failure, reply, at);
    }
    if (this.#ranges.examined > examined) recent.spend?.(this.#ranges.examined - examined);
  }

  /** Each server for clients of etcd always waits for the accounts, which rarely change. */
  mayHaveWritten(part: string, slot: number): boolean {
    return !part.startsWith(accountsPart) || slot === this.#administeredSlot;
  }

  unnamedWrites(slot: number): Iterable<string> | undefined {
    const first = this.#revisions.firstChangeIn(slot);
    return first === undefined || slot === this.#administeredSlot ? undefined : this.#writtenSince(first, slot);
  }

  *#writtenSince(change: number, slot: number): Generator<string, void> {
    yield* this.#locks.partsWrittenIn(slot);
    yield* deletedSince(this.#revisions, change);
  }

  /** The commands that will be due: compactions of old history, a new quota, and the ends of leases and locks. */
  *due(host: DueHost | undefined): Generator<DueCommand, undefined> {
    if (host !== undefined) this.#revisions.passTime(host.nowMs);
    yield* this.#compactions();
    if (this.contents.version >= 2) yield* this.#revisions.quota.due(host?.members ?? []);
    if (host !== undefined) yield* this.#locks.expiries(host);
    return yield* this.#leases.expiries(host);
  }

  snapshot(nextPart: NextPart): IterableIterator<Uint8Array> {
    return revisedParts(this.contents, nextPart);
  }

  put(found: number, bytes: Uint8Array, keyStart: number, keyEnd: number, start: number, end: number): void {
    const revisions = this.#revisions;
    if (found === absent) revisions.requireRoom(entryBytes + keyEnd - keyStart + end - start);
    else if (!revisions.hasRoom(end - start)) revisions.requireRoom(end - start - this.state.entries.valueBytes(found));
    revisions.put(found, bytes, keyStart, keyEnd, bytes, start, end);
    revisions.commit();
  }

  append(found: number, bytes: Uint8Array, keyStart: number, keyEnd: number, end: number): void {
    this.#revisions.requireRoom(end - keyEnd);
    this.#revisions.append(found, bytes, keyStart, keyEnd, end);
  }

  delete(found: number, bytes: Uint8Array, keyStart: number, keyEnd: number): void {
    this.#revisions.delete(found, bytes, keyStart, keyEnd);
    this.#revisions.commit();
  }

  beforeSwap(value: Uint8Array): void {
    refuseEarlierHolder(this.#revisions, value);
  }

  /** Reads a transaction to the end of its call. @throws DecodeError */
  protected readTransaction(call: ByteReader): Transaction {
    const transaction = readTransaction(call);
    call.end("transaction");
    return transaction;
  }

  /** Ends a reply about a lease with the revision of the store. */
  protected endLeaseReply(reply: ByteWriter): void {
    reply.integer(this.#revisions.current);
  }

  #command(kind: number, command: ByteReader, reply: ByteWriter, nowMs: number): void {
    const revisions = this.#revisions;
    switch (kind) {
      case commandKind.append:
        return this.keys.append(command, reply);
      case commandKind.delete:
        return this.keys.delete(command, reply);
      case commandKind.cas:
        return this.keys.cas(command, reply);
      case commandKind.get:
        return this.keys.get(command, reply);
      case commandKind.transaction:
      case commandKind.timedTransaction:
      case commandKind.pagedTransaction: {
        const pagedEnd = kind === commandKind.transaction ? undefined : commandResultBytes;
        return this.#transact(this.readTransaction(command), reply, pagedEnd, nowMs);
      }
      case commandKind.grant:
        this.#leases.grant(command, reply);
        return this.endLeaseReply(reply);
      case commandKind.renew:
        this.#leases.renew(command, reply);
        return this.endLeaseReply(reply);
      case commandKind.ifAccounts:
        return this.#command(this.#requireAccounts(command), command, reply, nowMs);
      case commandKind.writeAccounts:
        return this.#writeAccounts(command, reply);
      case commandKind.import:
        return this.#import(command, reply);
      // All following commands are answered with the revision after them.
      case commandKind.revoke:
        this.#leases.revoke(command);
        break;
      case commandKind.revokeWithin:
        this.#leases.revokeWithin(command);
        break;
      case commandKind.expire:
        this.#leases.expire(command);
        break;
      case commandKind.compact:
        this.#compact(command);
        break;
      case commandKind.retain:
        this.#retain(command);
        break;
      case commandKind.keepHistory:
        this.#keepHistory(command);
        break;
      case commandKind.setQuota:
        this.#setQuota(command);
        break;
      default:
        throw unknownKind("command", command, kind);
    }
    reply.u8(replyKind.revision);
    reply.integer(revisions.current);
  }

  #query(kind: number, query: ByteReader, reply: ByteWriter, recent: Recent, nowMs: number): void {
    switch (kind) {
      case queryKind.get:
        return this.keys.get(query, reply);
      case queryKind.keys:
        return this.keys.page(query, reply);
      case queryKind.entries:
        return this.keys.page(query, reply, this.#revisions.current);
      case queryKind.count:
        return this.keys.count(query, reply);
      case queryKind.range:
        return this.#range(query, reply);
      case queryKind.transaction:
      case queryKind.pagedTransaction: {
        const at = query.offset;
        const transaction = this.readTransaction(query);
        if (mayWrite(transaction)) throw new DecodeError("transaction", at, "no writes in a query");
        const pagedEnd = kind === queryKind.pagedTransaction ? reply.length + pageBytes : undefined;
        return this.#transact(transaction, reply, pagedEnd, nowMs);
      }
      case queryKind.history:
        return writeHistory(this.#revisions, this.#ranges, this.#byKey, query, recent, reply);
      case queryKind.lease:
        this.#leases.describe(query, reply, recent, nowMs);
        return this.endLeaseReply(reply);
      case queryKind.leaseWithin:
        return this.#leases.checkWithin(query, reply);
      case queryKind.leaseKeys:
        return this.#leases.pageKeys(query, reply, nowMs);
      case queryKind.lock:
        return this.#locks.look(query, reply, recent);
      case queryKind.places:
        return this.#locks.list(query, reply);
      case queryKind.leases:
        return this.#leases.list(query, reply);
      case queryKind.laterLeases:
        return this.#leases.pageIds(query, reply);
      case queryKind.status:
        query.end("status");
        return writeStatus(reply, this.#status());
      case queryKind.ifAccounts:
        return this.#query(this.#requireAccounts(query), query, reply, recent, nowMs);
      case queryKind.accounts:
        return this.#accounts(query, reply, recent);
      default:
        throw unknownKind("query", query, kind);
    }
  }

  /** @param pagedEnd the offset in the reply from which results are left out; undefined if the client cannot read pages */
  #transact(transaction: Transaction, reply: ByteWriter, pagedEnd: number | undefined, nowMs: number): void {
    reply.u8(replyKind.transaction);
    const room = { end: pagedEnd ?? reply.length + limits.answerBytes, isPaged: pagedEnd !== undefined };
    this.#transactions.apply(transaction, reply, room, nowMs);
  }

  #range(query: ByteReader, reply: ByteWriter): void {
    const request = readRange(query);
    const changes = query.remaining > 0 ? query.u32("changes") : 0;
    query.end("range");
    reply.u8(replyKind.range);
    this.#ranges.page(changes > 0 ? { ...request, changes } : request, reply);
  }

  #compact(command: ByteReader): void {
    const revision = command.integer("revision");
    command.end("compact");
    this.#revisions.compact(revision);
  }

  /**
   * Lists compactions to at most 16 revisions. Each is due when the host has seen it for long enough. The listed
   * revisions stay the same while the store is written, so that the host can measure their age.
   */
  *#compactions(): Generator<DueCommand, undefined> {
    const { current, compacted, retention } = this.#revisions;
    const { seconds = 0 } = retention;
    if (seconds === 0 || current === compacted) return undefined;
    const step = 2 ** Math.max(0, Math.floor(Math.log2(current - compacted)) - 3);
    for (let revision = (Math.floor(compacted / step) + 1) * step; revision <= current; revision += step) {
      const write = (command: ByteWriter): void => encodeCompact(command, revision);
      yield { name: `revision ${revision}`, afterMs: 1000 * seconds, write };
    }
    return undefined;
  }

  #retain(command: ByteReader): void {
    const changes = command.integer("changes");
    const sizeBytes = command.integer("bytes");
    const seconds = command.integer("seconds");
    command.end("retain");
    this.#revisions.keep({ changes, sizeBytes, seconds });
  }

  #keepHistory(command: ByteReader): void {
    const history = { seconds: command.integer("seconds"), sizeBytes: command.integer("bytes") };
    command.end("history");
    this.#revisions.keep(this.#revisions.retained, history);
  }

  #setQuota(command: ByteReader): void {
    const at = command.offset;
    const wish = { quotaBytes: command.integer("quota"), isQuotaSet: command.flag("is set") };
    command.end("quota");
    if (wish.quotaBytes < minQuotaBytes || wish.quotaBytes > maxQuotaBytes) {
      throw new DecodeError("quota", at, `${minQuotaBytes} to ${maxQuotaBytes} bytes, got ${wish.quotaBytes}`);
    }
    this.#revisions.quota.set(wish);
    this.#revisions.keep();
    this.#revisions.fit();
  }

  #status(): StoreStatus {
    const { version, imported } = this.contents;
    const { current: revision, compacted, log, quota, isFull } = this.#revisions;
    const sizeBytes = this.#revisions.sizeBytes + quota.machineBytes;
    const isCurrent = version === storeVersion;
    const quotaBytes = version >= 2 ? quota.sizeBytes : 0;
    return { isCurrent, revision, compacted, sizeBytes, historyBytes: log.sizeBytes, quotaBytes, isFull, imported };
  }

  #accounts(query: ByteReader, reply: ByteWriter, recent: Recent): void {
    const minVersion = query.integer("lowest version");
    query.end("accounts");
    const { version, bytes } = this.contents.accounts;
    reply.u8(replyKind.accounts);
    reply.integer(this.#revisions.current);
    reply.integer(version);
    reply.bytes(version < minVersion ? bytes.subarray(0, 0) : bytes);
    if (version < minVersion) recent.wait(accountsPart, true);
  }

  /** Returns the kind of the call behind the condition. @throws StoreError */
  #requireAccounts(call: ByteReader): number {
    const { version, kind } = readIfAccounts(call);
    if (version !== this.contents.accounts.version) throw new StoreError("accountsChanged");
    return kind;
  }

  #writeAccounts(command: ByteReader, reply: ByteWriter): void {
    const version = command.integer("version");
    const bytes = command.bytes("accounts");
    command.end("accounts");
    const isWritten = version === this.contents.accounts.version;
    if (isWritten) this.contents.accounts = { version: version + 1, bytes: new Uint8Array(bytes) };
    reply.u8(replyKind.accountsWritten);
    reply.integer(this.#revisions.current);
    reply.integer(this.contents.accounts.version);
    reply.u8(isWritten ? 1 : 0);
  }

  #import(command: ByteReader, reply: ByteWriter): void {
    const imported = importChanges(this.#revisions, this.contents.imported, readImport(command));
    this.contents.imported = imported;
    reply.u8(replyKind.imported);
    for (const number of [this.#revisions.current, imported.offset, imported.through]) reply.integer(number);
  }
}

/** If the store has refused a call, the reason becomes the reply. Other errors are thrown again. */
function refuse(failure: unknown, reply: ByteWriter, at: number): void {
  if (!(failure instanceof StoreError)) throw failure;
  reply.truncate(at);
  writeStoreError(reply, failure);
}

/** The error for a call whose kind was just read. */
export function unknownKind(what: "command" | "query", call: ByteReader, kind: number): DecodeError {
  return new DecodeError(`${what} kind`, call.offset - 1, `one that the store knows, got ${kind}`);
}
