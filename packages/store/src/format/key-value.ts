/**
 * The commands and replies of the key-value machine in bytes, as clients write and read them.
 *
 *     put, append    kind u8 | key text | value, to the end
 *     get, delete    kind u8 | key text
 *     cas            kind u8 | key text | 0 or 1: an expected value follows | expected text | value, to the end
 *
 *     keys           kind u8 | prefix text | 0 or 1: a key follows, and only later keys are wanted | that key text | at most u32
 *     count          kind u8 | prefix text
 *     entries        like keys
 *     changes        kind u8 | prefix text | from slot integer | and position in it u32 | 0 or 1: may wait for a change
 *
 *     ok, absent     kind u8
 *     value          kind u8 | value, to the end
 *     integer        kind u8 | u32
 *     tooLarge       kind u8 | size that the value would have u32
 *     keys           kind u8 | 0 or 1: there are more keys | key texts, to the end
 *     entries        kind u8 | slot integer | 0 or 1: there are more keys | key and value texts, to the end
 *     changes        kind u8 | count u32 | changes | next slot integer | and position in it u32
 *     forgotten      kind u8
 *
 *     change         slot integer | key text | 0 or 1: a value follows | that text
 *
 * A text is a length of 4 bytes and the bytes. Clients use JavaScript strings for text, which is encoded in UTF-8, and
 * byte arrays for bytes.
 */
import { DecodeError, type ByteReader, type ByteWriter } from "@synod/wire";
import { exactText, shortLength, tooLargeToStore } from "@synod/replica/internal";
import { asCopy, keyData, largeValueData, writeLargeValue } from "./data.ts";
import { StoreError } from "./store-error.ts";

/** The kinds from 30 to 34, and 44, belong to the defined machines that run beside the store. */
export const commandKind = {
  put: 0,
  append: 1,
  delete: 2,
  cas: 3,
  get: 4,
  begin: 9,
  transaction: 10,
  compact: 12,
  grant: 13,
  revoke: 14,
  renew: 15,
  expire: 16,
  retain: 17,
  /** A transaction whose large results are left out of the reply. The client reads them afterwards. */
  pagedTransaction: 21,
  /** Switches to version 2 of the store. Only earlier releases have proposed it. */
  earlierUpgrade: 22,
  writeAccounts: 25,
  setQuota: 26,
  keepHistory: 27,
  import: 28,
  upgrade: 36,
  /** A paged transaction that gives a key a time to live. The leader writes its time to the log before it. */
  timedTransaction: 37,
  takeLock: 38,
  confirmLock: 39,
  leaveLock: 40,
  breakLock: 41,
  expireLock: 42,
  ifAccounts: 60,
  revokeWithin: 61,
} as const;
/** A get and a transaction can be a command or a query. As a query, a transaction must not write. */
export const queryKind = {
  get: commandKind.get,
  keys: 5,
  count: 6,
  entries: 7,
  transaction: 10,
  range: 11,
  history: 18,
  lease: 19,
  leases: 20,
  pagedTransaction: commandKind.pagedTransaction,
  status: 23,
  accounts: 24,
  leaseKeys: 29,
  laterLeases: 35,
  lock: 43,
  places: 53,
  ifAccounts: commandKind.ifAccounts,
  leaseWithin: 62,
} as const;
export const replyKind = {
  ok: 0,
  absent: 1,
  value: 2,
  integer: 3,
  tooLarge: 4,
  keys: 5,
  entries: 6,
  range: 9,
  transaction: 10,
  storeError: 11,
  revision: 12,
  history: 13,
  lease: 14,
  leases: 15,
  status: 16,
  accounts: 17,
  accountsWritten: 18,
  imported: 19,
  lock: 20,
  places: 21,
} as const;

/** The next command to examine: its slot, and its position in the slot. */
export interface ChangePlace {
  readonly slot: number;
  readonly index: number;
}

/** A key with its value. */
export interface Entry {
  readonly key: Uint8Array<ArrayBuffer>;
  readonly value: Uint8Array<ArrayBuffer>;
}

/**
 * A key that was written in a slot. The value may be newer than that write. It is undefined when the key does not exist
 * any more.
 */
/** Some of the keys, in the order of their bytes. */
export interface Listing {
  readonly keys: readonly Uint8Array<ArrayBuffer>[];
  /** Whether more keys follow the last of these. */
  readonly more: boolean;
}

/** Sets a key. Answered by `readOk`. @throws LimitError */
export function encodePut(command: ByteWriter, key: string | Uint8Array, value: string | Uint8Array): void {
  writeKeyAndValue(command, commandKind.put, key, value);
}

/**
 * Appends to the value of a key. A missing key counts as empty. Answered by `readInteger`: the new length in bytes.
 * @throws LimitError
 */
export function encodeAppend(command: ByteWriter, key: string | Uint8Array, value: string | Uint8Array): void {
  writeKeyAndValue(command, commandKind.append, key, value);
}

/** Removes a key. Answered by `readInteger`: 1, or 0 when the key did not exist. @throws LimitError */
export function encodeDelete(command: ByteWriter, key: string | Uint8Array): void {
  writeKey(command, commandKind.delete, key);
}

/**
 * Sets a key if its value is `expected`, or if it does not exist and `expected` is undefined. Answered by
 * `readInteger`: 1 when it was set, otherwise 0. @throws LimitError
 */
export function encodeCas(
  command: ByteWriter,
  key: string | Uint8Array,
  expected: string | Uint8Array | undefined,
  value: string | Uint8Array,
): void {
  const keyBytes = keyData(key);
  const valueBytes = largeValueData(value);
  const expectedBytes = expected === undefined ? undefined : largeValueData(expected, "expected value");
  command.u8(commandKind.cas);
  command.bytes(keyBytes);
  command.u8(expectedBytes === undefined ? 0 : 1);
  if (expectedBytes !== undefined) command.bytes(expectedBytes);
  command.raw(valueBytes);
}

/** Reads the value of a key, as a command or as a query. Answered by `readValue`. @throws LimitError */
export function encodeGet(command: ByteWriter, key: string | Uint8Array): void {
  writeKey(command, commandKind.get, key);
}

/**
 * Lists the keys that begin with `prefix`, in the order of their bytes. With `after`, only later keys are returned.
 * There are at most `most`, and fewer when they are long. A query. Answered by `readKeys`. @throws LimitError
 */
export function encodeKeys(
  query: ByteWriter,
  prefix: string | Uint8Array,
  after: string | Uint8Array | undefined,
  most: number,
): void {
  writePage(query, queryKind.keys, prefix, after, most);
}

/** Like `encodeKeys`, but also returns the values. Answered by `readEntries`. @throws LimitError */
export function encodeEntries(
  query: ByteWriter,
  prefix: string | Uint8Array,
  after: string | Uint8Array | undefined,
  most: number,
): void {
  writePage(query, queryKind.entries, prefix, after, most);
}

function writePage(
  query: ByteWriter,
  kind: number,
  prefix: string | Uint8Array,
  after: string | Uint8Array | undefined,
  most: number,
): void {
  const prefixBytes = keyData(prefix, "prefix");
  const afterBytes = after === undefined ? undefined : keyData(after, "after");
  query.u8(kind);
  query.bytes(prefixBytes);
  query.u8(afterBytes === undefined ? 0 : 1);
  if (afterBytes !== undefined) query.bytes(afterBytes);
  query.u32(most);
}

/** Asks how many keys begin with `prefix`. A query. Answered by `readInteger`. @throws LimitError */
export function encodeCount(query: ByteWriter, prefix: string | Uint8Array): void {
  writeKey(query, queryKind.count, prefix, "prefix");
}

/** Writes a kind and a key. If this throws, nothing was written. */
function writeKey(writer: ByteWriter, kind: number, key: string | Uint8Array, field = "key"): void {
  if (typeof key === "string") {
    const at = writer.length;
    writer.u8(kind);
    writer.u32(key.length);
    if (writer.ascii(key, shortLength)) return;
    writer.truncate(at);
  }
  const keyBytes = keyData(key, field);
  writer.u8(kind);
  writer.bytes(keyBytes);
}

/** Writes a kind, a key, and a value to the end. If this throws, nothing was written. */
function writeKeyAndValue(
  command: ByteWriter,
  kind: number,
  key: string | Uint8Array,
  value: string | Uint8Array,
): void {
  const at = command.length;
  try {
    writeKey(command, kind, key);
    // A store without revisions refuses large values itself.
    if (typeof value !== "string" || !command.ascii(value, shortLength)) writeLargeValue(command, value);
  } catch (failure) {
    command.truncate(at);
    throw failure;
  }
}

/** @throws DecodeError */
export function readKeys(reply: ByteReader): Listing {
  return readKeysAs(reply, asCopy);
}

/** @param convert gets a view of the reply for each key. @throws DecodeError */
export function readKeysAs<Key>(reply: ByteReader, convert: (view: Uint8Array) => Key) {
  expectKind(reply, replyKind.keys, "keys");
  const more = reply.flag("more keys");
  const keys: Key[] = [];
  while (reply.remaining > 0) keys.push(convert(reply.bytes("key")));
  return { keys, more };
}

/** The result contains the slot of the state from which the entries were read. @throws DecodeError */
export function readEntries(reply: ByteReader): {
  readonly slot: number;
  readonly entries: readonly Entry[];
  readonly more: boolean;
} {
  return readEntriesAs(reply, asCopy);
}

/** @param convert gets a view of the reply for each key and each value. @throws DecodeError */
export function readEntriesAs<Data>(reply: ByteReader, convert: (view: Uint8Array) => Data) {
  expectKind(reply, replyKind.entries, "entries");
  const slot = reply.integer("slot");
  const more = reply.flag("more entries");
  const entries: { readonly key: Data; readonly value: Data }[] = [];
  while (reply.remaining > 0) entries.push({ key: convert(reply.bytes("key")), value: convert(reply.bytes("value")) });
  return { slot, entries, more };
}

/** @throws LimitError when the command was refused; DecodeError */
export function readOk(reply: ByteReader): void {
  expectKind(reply, replyKind.ok, "ok");
}

/** The value, or undefined when the key does not exist. @throws NotText when the value is not UTF-8; DecodeError */
export function readValue(reply: ByteReader): string | undefined {
  if (!hasValue(reply)) return undefined;
  const at = reply.offset;
  return exactText(reply.raw(reply.remaining, "value"), "value", at);
}

/** A copy of the value, or undefined when the key does not exist. @throws DecodeError */
export function readBytes(reply: ByteReader): Uint8Array<ArrayBuffer> | undefined {
  return hasValue(reply) ? new Uint8Array(reply.raw(reply.remaining, "value")) : undefined;
}

function hasValue(reply: ByteReader): boolean {
  const at = reply.offset;
  const kind = reply.u8("reply kind");
  if (kind !== replyKind.absent && kind !== replyKind.value) {
    throw new DecodeError("reply kind", at, `a value or absent, got ${kind}`);
  }
  return kind === replyKind.value;
}

/** @throws LimitError when the command was refused; DecodeError */
export function readInteger(reply: ByteReader): number {
  expectKind(reply, replyKind.integer, "an integer");
  return reply.u32("integer");
}

/** Throws if a reply of this kind says that the store has refused the call. @throws LimitError, StoreError */
export function throwRefusal(kind: number, reply: ByteReader): void {
  if (kind === replyKind.tooLarge) throw tooLargeToStore(reply.u32("value size"));
  if (kind !== replyKind.storeError) return;
  const error = StoreError.ofCode(reply.u8("reason"), reply.integer("revision"));
  if (error !== undefined) throw error;
}

function expectKind(reply: ByteReader, expected: number, name: string): void {
  const at = reply.offset;
  const kind = reply.u8("reply kind");
  if (kind === expected) return;
  throwRefusal(kind, reply);
  throw new DecodeError("reply kind", at, `${name}, got ${kind}`);
}
