/** The calls for single keys and for prefixes: put, append, delete, cas, get, and listings. Keys and values stay bytes. */
import { limits } from "@synod/protocol";
import { DecodeError, type ByteReader, type ByteWriter } from "@synod/wire";
import { replyKind } from "../format/key-value.ts";
import { absent } from "../memory/key-table.ts";
import type { KeyValueState } from "../memory/key-value-state.ts";
import { pageBytes } from "../revisions/ranges.ts";
import { recordBytes } from "../revisions/transactions.ts";

/** The store behind these calls. `found` is the entry of the key, or `absent`. Each write is a revision of its own. */
export interface KeyWrites {
  readonly state: KeyValueState;
  readonly maxKeyBytes: number;
  readonly maxValueBytes: number;
  /** @throws StoreError */
  put(found: number, bytes: Uint8Array, keyStart: number, keyEnd: number, start: number, end: number): void;
  /** Appends the bytes from `keyEnd` to `end`. @throws StoreError */
  append(found: number, bytes: Uint8Array, keyStart: number, keyEnd: number, end: number): void;
  delete(found: number, bytes: Uint8Array, keyStart: number, keyEnd: number): void;
  /** Called before a cas writes this value. @throws RefusalError */
  beforeSwap?(value: Uint8Array): void;
}

/** Each method reads a call after its kind. @throws StoreError, DecodeError; then nothing has changed */
export class KeyCalls {
  readonly #store: KeyWrites;
  readonly #state: KeyValueState;

  constructor(store: KeyWrites) {
    this.#store = store;
    this.#state = store.state;
  }

  put(command: ByteReader, reply: ByteWriter): void {
    const keyBytes = this.#passKey(command);
    const { source, offset: value, endOffset: end } = command;
    if (this.#refusesSize(keyBytes, end - value, reply)) return;
    this.#store.put(this.#state.find(source, value - keyBytes, value), source, value - keyBytes, value, value, end);
    reply.u8(replyKind.ok);
  }

  append(command: ByteReader, reply: ByteWriter): void {
    const keyBytes = this.#passKey(command);
    const { source, offset: added, endOffset: end } = command;
    const found = this.#state.find(source, added - keyBytes, added);
    const valueBytes = end - added + (found === absent ? 0 : this.#state.entries.valueBytes(found));
    if (this.#refusesSize(keyBytes, valueBytes, reply)) return;
    if (found === absent) this.#store.put(found, source, added - keyBytes, added, added, end);
    else this.#store.append(found, source, added - keyBytes, added, end);
    writeInteger(reply, valueBytes);
  }

  delete(command: ByteReader, reply: ByteWriter): void {
    const keyBytes = this.#passKey(command);
    command.end("delete");
    const { source, offset } = command;
    const found = this.#state.find(source, offset - keyBytes, offset);
    if (found !== absent) this.#store.delete(found, source, offset - keyBytes, offset);
    writeInteger(reply, found === absent ? 0 : 1);
  }

  cas(command: ByteReader, reply: ByteWriter): void {
    const keyBytes = this.#passKey(command);
    const keyEnd = command.offset;
    const isExpected = command.flag("value expected");
    const expectedBytes = isExpected ? command.u32("expected value") : 0;
    const expected = command.offset;
    command.skip(expectedBytes, "expected value");
    const { source, offset: value, endOffset: end } = command;
    const found = this.#state.find(source, keyEnd - keyBytes, keyEnd);
    const isHeld = found !== absent && this.#state.entries.hasValue(found, source, expected, value);
    if (isExpected ? !isHeld : found !== absent) return writeInteger(reply, 0);
    if (this.#refusesSize(keyBytes, end - value, reply)) return;
    this.#store.beforeSwap?.(source.subarray(value, end));
    this.#store.put(found, source, keyEnd - keyBytes, keyEnd, value, end);
    writeInteger(reply, 1);
  }

  get(query: ByteReader, reply: ByteWriter): void {
    const keyBytes = this.#passKey(query);
    query.end("get");
    const found = this.#state.find(query.source, query.offset - keyBytes, query.offset);
    if (found === absent) return reply.u8(replyKind.absent);
    reply.u8(replyKind.value);
    this.#state.entries.writeValue(found, reply);
  }

  count(query: ByteReader, reply: ByteWriter): void {
    const prefix = this.readKey(query);
    query.end("count");
    writeInteger(reply, this.#state.count(prefix));
  }

  /** Answers with a page of keys. With a revision, the page contains this revision and the values, too. */
  page(query: ByteReader, reply: ByteWriter, revision?: number): void {
    const prefix = this.readKey(query);
    const after = query.flag("behind a key") ? this.readKey(query) : undefined;
    const maxKeys = Math.min(query.u32("most keys"), limits.listedKeys);
    query.end("keys");
    const { entries } = this.#state;
    reply.u8(revision === undefined ? replyKind.keys : replyKind.entries);
    if (revision !== undefined) reply.integer(revision);
    const moreAt = reply.length;
    reply.u8(0);
    const maxBytes = revision === undefined ? limits.listedBytes : pageBytes;
    let count = 0;
    let sizeBytes = 0;
    for (const entry of this.#state.keys(prefix, after)) {
      if (count === maxKeys || sizeBytes >= maxBytes) return reply.setU8(moreAt, 1);
      const keyBytes = entries.keyBytes(entry);
      reply.u32(keyBytes);
      entries.writeKey(entry, reply);
      count += 1;
      sizeBytes += keyBytes;
      if (revision !== undefined) sizeBytes += writeHeld(this.#state, entry, reply);
    }
  }

  /** Reads a key as a view of the call. */
  readKey(call: ByteReader): Uint8Array {
    const length = this.#passKey(call);
    return call.source.subarray(call.offset - length, call.offset);
  }

  /** Skips a key, and returns its length. The key ends at the reader's new offset. */
  #passKey(call: ByteReader): number {
    const at = call.offset;
    const length = call.u32("key length");
    const { maxKeyBytes } = this.#store;
    if (length > maxKeyBytes) throw new DecodeError("key", at, `at most ${maxKeyBytes} bytes, got ${length}`);
    call.skip(length, "key");
    return length;
  }

  #refusesSize(keyBytes: number, valueBytes: number, reply: ByteWriter): boolean {
    const isValueTooLarge = valueBytes > this.#store.maxValueBytes;
    if (!isValueTooLarge && keyBytes + valueBytes <= recordBytes) return false;
    reply.u8(replyKind.tooLarge);
    reply.u32(isValueTooLarge ? valueBytes : keyBytes + valueBytes);
    return true;
  }
}

/** Writes the value of an entry with its length. Returns the length. */
function writeHeld({ entries }: KeyValueState, entry: number, reply: ByteWriter): number {
  const valueBytes = entries.valueBytes(entry);
  reply.u32(valueBytes);
  entries.writeValue(entry, reply);
  return valueBytes;
}

function writeInteger(reply: ByteWriter, value: number): void {
  reply.u8(replyKind.integer);
  reply.u32(value);
}
