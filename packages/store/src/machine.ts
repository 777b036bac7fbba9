/** The key-value machine, `kv/1`. Keys and values are handled as bytes and never converted to text. */
import { limits } from "@synod/protocol";
import { byteString, DecodeError, type ByteReader, type ByteWriter } from "@synod/wire";
import { commandKind, queryKind, replyKind } from "./format/key-value.ts";
import { absent } from "./memory/key-table.ts";
import { KeyValueState } from "./memory/key-value-state.ts";
import { answerBytes, writeChanges, writeHeld } from "./legacy/recent-writes.ts";
import {
  overwrittenPart,
  ownPart,
  RefusalError,
  type DueCommand,
  type Recent,
  type StateMachine,
  type Touch,
} from "@synod/replica/internal";
import { Revisions } from "./revisions/revisions.ts";
import { isStoreCommand, isStoreQuery, Store, storeTouches } from "./store.ts";
import { StoreError } from "./format/store-error.ts";
import { writeStoreError } from "./format/replies.ts";
import { newStoreSlots } from "./legacy/newest-values.ts";
import { plainParts, readSnapshot, revisedParts } from "./format/snapshot.ts";

/** Used by a machine without a replica, which remembers no recent commands. */
const nothingRecent: Recent = { slot: 0, visit: () => undefined, written: () => undefined, wait: () => undefined };

export class KeyValueMachine implements StateMachine {
  readonly name = "kv/1";
  #state = new KeyValueState();
  /** Undefined until the store has revisions. */
  #store: Store | undefined;

  /** The number of keys. */
  get size(): number {
    return this.#state.size;
  }

  /** The limit for a value. A store without revisions must refuse the same values as nodes of earlier releases. */
  #mostBytes(): number {
    return this.#store === undefined ? limits.storedBytes : limits.largeStoredBytes;
  }

  get format(): string | undefined {
    return this.#store && "revisions";
  }

  apply(command: ByteReader, reply: ByteWriter, slot?: number): void {
    const at = command.offset;
    const kind = command.u8("command kind");
    this.#store?.revisions.enter(slot);
    switch (kind) {
      case commandKind.put:
        return this.#put(command, reply);
      case commandKind.append:
        return this.#append(command, reply);
      case commandKind.delete:
        return this.#delete(command, reply);
      case commandKind.cas:
        return this.#cas(command, reply);
      case commandKind.get:
        return this.#get(command, reply);
      case commandKind.begin:
        return this.#begin(command, reply, slot);
      default:
        if (!isStoreCommand(kind)) throw new DecodeError("command kind", at, `one that the store knows, got ${kind}`);
        // Nodes that do not know the command refuse it in the same way, so all replicas remember the same reply.
        if (this.#store === undefined) throw new RefusalError(new StoreError("noRevisions").message);
        return this.#store.apply(kind, command, reply);
    }
  }

  query(query: ByteReader, reply: ByteWriter, recent = nothingRecent): void {
    const at = query.offset;
    const kind = query.u8("query kind");
    switch (kind) {
      case queryKind.get:
        return this.#get(query, reply);
      case queryKind.keys:
        return this.#page(query, reply, replyKind.keys);
      case queryKind.entries:
        return this.#page(query, reply, replyKind.entries, this.#store?.revisions.current ?? recent.slot);
      case queryKind.changes:
        return this.#changes(query, reply, recent);
      case queryKind.count: {
        const prefix = readKey(query);
        query.end("count");
        return writeInteger(reply, this.#state.count(prefix));
      }
      default:
        if (!isStoreQuery(kind)) throw new DecodeError("query kind", at, `one that the store knows, got ${kind}`);
        if (this.#store === undefined) return writeStoreError(reply, new StoreError("noRevisions"));
        return this.#store.query(kind, query, reply, recent);
    }
  }

  /** A lease expires if it is not renewed for its time to live. */
  readonly due = (): Iterable<DueCommand> => this.#store?.expiries() ?? [];

  /** Each key is a part of the state. The list of keys depends on all of them. */
  readonly touches = (command: ByteReader, touch: Touch): void => {
    const kind = command.u8("command kind");
    if (kind > commandKind.get) storeTouches(kind, command, touch);
    else touch(byteString(readKey(command)), kind !== commandKind.get);
  };

  snapshot(mayOverwrite = false): IterableIterator<Uint8Array> {
    const next = mayOverwrite ? overwrittenPart : ownPart;
    return this.#store === undefined ? plainParts(this.#state, next) : revisedParts(this.#store.revisions, next);
  }

  restore(parts: Iterable<Uint8Array>): void {
    const { state, revisions } = readSnapshot(parts);
    this.#state = state;
    this.#store = revisions && new Store(revisions);
  }

  /**
   * Increases the revision of the store by this number, if it has revisions. A cluster that was restored from a backup
   * needs this.
   */
  passOverRevisions(count: number): void {
    this.#store?.revisions.passOver(count);
  }

  /**
   * Gives the store revisions. From now on, each write gets a number. Existing keys get the first one. All members must
   * support this, because others would refuse the command and their state would differ.
   */
  #begin(command: ByteReader, reply: ByteWriter, slot: number | undefined): void {
    command.end("begin");
    if (this.#store === undefined) {
      if (slot === undefined)
        throw new RefusalError("the store has revisions only where all replicas apply in one order");
      // Until now clients saw slots instead of revisions, so revisions begin above them.
      const first = this.#state.size === 0 && slot <= newStoreSlots ? 1 : slot;
      this.#store = new Store(new Revisions(this.#state, first));
    }
    reply.u8(replyKind.ok);
  }

  /** Writes a key and its value, which follow each other in `bytes`. `found` is the entry of the key, or `absent`. */
  #write(found: number, bytes: Uint8Array, keyStart: number, keyEnd: number, start: number, end: number): void {
    if (this.#store === undefined) return this.#state.put(found, bytes, keyStart, keyEnd, start, end);
    const { revisions } = this.#store;
    revisions.put(found, bytes, keyStart, keyEnd, bytes, start, end);
    revisions.commit();
  }

  #put(command: ByteReader, reply: ByteWriter): void {
    const keyBytes = passKey(command);
    const value = command.offset;
    const { source, endOffset: end } = command;
    if (end - value > this.#mostBytes()) return writeTooLarge(reply, end - value);
    const number = this.#state.find(source, value - keyBytes, value);
    this.#write(number, source, value - keyBytes, value, value, end);
    reply.u8(replyKind.ok);
  }

  #append(command: ByteReader, reply: ByteWriter): void {
    const keyBytes = passKey(command);
    const added = command.offset;
    const { source, endOffset: end } = command;
    const number = this.#state.find(source, added - keyBytes, added);
    const valueBytes = end - added + (number === absent ? 0 : this.#state.entries.valueBytes(number));
    if (valueBytes > this.#mostBytes()) return writeTooLarge(reply, valueBytes);
    if (number === absent) this.#write(number, source, added - keyBytes, added, added, end);
    else if (this.#store === undefined) this.#state.entries.append(number, source, added, end);
    else this.#store.revisions.append(number, source, added - keyBytes, added, end);
    writeInteger(reply, valueBytes);
  }

  #delete(command: ByteReader, reply: ByteWriter): void {
    const keyBytes = passKey(command);
    command.end("delete");
    const { source, offset } = command;
    const number = this.#state.find(source, offset - keyBytes, offset);
    if (number !== absent) {
      if (this.#store === undefined) this.#state.delete(number, source, offset - keyBytes, offset);
      else {
        this.#store.revisions.delete(number, source, offset - keyBytes, offset);
        this.#store.revisions.commit();
      }
    }
    writeInteger(reply, number === absent ? 0 : 1);
  }

  #cas(command: ByteReader, reply: ByteWriter): void {
    const keyBytes = passKey(command);
    const keyEnd = command.offset;
    const isExpected = command.flag("value expected");
    const expectedBytes = isExpected ? command.u32("expected value") : 0;
    const expected = command.offset;
    command.skip(expectedBytes, "expected value");
    const value = command.offset;
    const { source, endOffset: end } = command;
    const number = this.#state.find(source, keyEnd - keyBytes, keyEnd);
    const isHeld = number !== absent && this.#state.entries.hasValue(number, source, expected, value);
    if (isExpected ? !isHeld : number !== absent) return writeInteger(reply, 0);
    if (end - value > this.#mostBytes()) return writeTooLarge(reply, end - value);
    this.#write(number, source, keyEnd - keyBytes, keyEnd, value, end);
    writeInteger(reply, 1);
  }

  #get(query: ByteReader, reply: ByteWriter): void {
    const keyBytes = passKey(query);
    query.end("get");
    const number = this.#state.find(query.source, query.offset - keyBytes, query.offset);
    if (number === absent) return reply.u8(replyKind.absent);
    reply.u8(replyKind.value);
    this.#state.entries.writeValue(number, reply);
  }

  #changes(query: ByteReader, reply: ByteWriter, recent: Recent): void {
    const prefix = readKey(query);
    const from = { slot: query.integer("from slot"), index: query.u32("from place") };
    const mayWait = query.flag("may wait");
    query.end("changes");
    const found =
      this.#store?.newest(prefix, from, recent, reply) ?? writeChanges(this.#state, prefix, from, recent, reply);
    if (found === "none" && mayWait) recent.wait(byteString(prefix));
  }

  /** Answers a query for a page of keys, or of entries. Only the answer with entries contains the slot of the state. */
  #page(query: ByteReader, reply: ByteWriter, kind: number, slot?: number): void {
    const prefix = readKey(query);
    const after = query.flag("behind a key") ? readKey(query) : undefined;
    const most = Math.min(query.u32("most keys"), limits.listedKeys);
    query.end("keys");
    const { entries } = this.#state;
    reply.u8(kind);
    if (slot !== undefined) reply.integer(slot);
    const moreAt = reply.length;
    reply.u8(0);
    const mostBytes = slot === undefined ? limits.listedBytes : answerBytes;
    let count = 0;
    let sizeBytes = 0;
    for (const number of this.#state.keys(prefix, after)) {
      if (count === most || sizeBytes >= mostBytes) return reply.setU8(moreAt, 1);
      const keyBytes = entries.keyBytes(number);
      reply.u32(keyBytes);
      entries.writeKey(number, reply);
      count += 1;
      sizeBytes += keyBytes;
      if (slot !== undefined) sizeBytes += writeHeld(this.#state, number, reply);
    }
  }
}

/** Skips a key, and returns its length. The key ends at the reader's new offset. */
function passKey(command: ByteReader): number {
  const at = command.offset;
  const length = command.u32("key length");
  if (length > limits.keyBytes) throw new DecodeError("key", at, `at most ${limits.keyBytes} bytes, got ${length}`);
  command.skip(length, "key");
  return length;
}

/** Reads a key as a view of the command. */
function readKey(command: ByteReader): Uint8Array {
  const length = passKey(command);
  return command.source.subarray(command.offset - length, command.offset);
}

function writeInteger(reply: ByteWriter, value: number): void {
  reply.u8(replyKind.integer);
  reply.u32(value);
}

function writeTooLarge(reply: ByteWriter, sizeBytes: number): void {
  reply.u8(replyKind.tooLarge);
  reply.u32(sizeBytes);
}

/** A new, empty key-value machine: the factory that a worker thread calls. */
export function newKeyValueMachine(): KeyValueMachine {
  return new KeyValueMachine();
}
