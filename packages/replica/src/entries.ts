/**
 * The chosen values. A value is a batch of entries. Each entry begins with its length, so a leader can join the entries
 * of many clients without reading them. An empty value is a no-op.
 *
 *     entry      size u32, of what follows | kind u8 | client u32 | reply to u32 | ...
 *     open       ... | nonce integer
 *     request    ... | session integer | sequence integer | acknowledged integer | count u32 | commands
 *     read       ... | a query: where reads go through the log
 *     close      ... | session integer
 *     due        ... | count u32 | commands        of no session: a replica has them chosen, and nobody is answered
 *     check      ... | step u8 | slot integer | digest u32 | unused u32        replicas compare their states
 *
 *     query      sequence integer | count u32 | queries            where a leader confirms reads, it is no entry
 *
 * The highest bit of this count means that the client repeats a read and wants an answer immediately.
 *
 * Each command or query is a length of 4 bytes and the bytes, which only the state machine reads.
 */
import { addressOf, isAddress, limits, nodeOf, type Address, type Value } from "@synod/protocol/internal";
import { ByteReader, DecodeError, u32, type ByteWriter } from "@synod/wire";
import { integerAt, PieceWriter, setIntegerAt } from "@synod/wire/internal";
import { LimitError } from "./limit-error.ts";

const entryKind = { open: 0, request: 1, read: 2, close: 3, due: 4, check: 5 } as const;
/** The size of a read before its first query. */
export const queryStartBytes = 12;
/** A read begins with its number. */
export const readNumberBytes = 8;
/** The size of the beginning that all kinds of entries have in common. */
const entryStartBytes = 13;
/** The size of a request before its first command. */
const requestStartBytes = 41;

const mostInteger = Number.MAX_SAFE_INTEGER;

/** The fields that all entries of a client have. */
export interface Sender {
  /** The client that gets the reply. */
  readonly client: Address;
  /** The node whose replica answers, or `everyReplica`. */
  readonly replyTo: number;
}

export interface RequestHeader extends Sender {
  readonly session: number;
  /** The request's number in its session. It begins with 1 and has no gaps. A retry has the same number. */
  readonly sequence: number;
  /** The client no longer needs the replies to requests below this number. */
  readonly acknowledged: number;
}

/** The entry that opens a session. The reply repeats `nonce`, so the client recognizes its own session. */
export function encodeOpen(sender: Sender, nonce: number): Uint8Array<ArrayBuffer> {
  const entry = new Uint8Array(entryStartBytes + 8);
  setIntegerAt(beginEntry(entry, entryKind.open, sender), entryStartBytes, nonce);
  return entry;
}

/** The entry that ends a session that its client no longer needs. */
export function encodeClose(sender: Sender, session: number): Uint8Array<ArrayBuffer> {
  const entry = new Uint8Array(entryStartBytes + 8);
  setIntegerAt(beginEntry(entry, entryKind.close, sender), entryStartBytes, session);
  return entry;
}

/** The entry for a read that replicas answer at this position in the log. A `QueryWriter` has written `query`. */
export function encodeRead(sender: Sender, query: Uint8Array): Uint8Array<ArrayBuffer> {
  const entry = new Uint8Array(entryStartBytes + query.length);
  beginEntry(entry, entryKind.read, sender);
  entry.set(query, entryStartBytes);
  return entry;
}

/**
 * The entry for commands that are due. Running such a command twice must be harmless. Commands that do not fit are left
 * out, because they will be due again.
 */
export function encodeDue(replica: Address, writes: readonly ((command: ByteWriter) => void)[]): Uint8Array {
  const writer = new CallWriter(entryStartBytes + 4, (entry, sender: Sender) => {
    beginEntry(entry, entryKind.due, sender);
  });
  writer.begin({ client: replica, replyTo: 0 });
  for (const write of writes) if (!writer.add(write)) break;
  return writer.take();
}

const checkSteps = ["compare", "digest", "snapshot"] as const;

/**
 * A step of a comparison. `compare` asks all replicas for a digest of their state after its slot, `digest` is the answer of
 * one, and `snapshot` asks them to write a snapshot for a replica that differs.
 */
export interface Check {
  readonly step: (typeof checkSteps)[number];
  readonly node: number;
  /**
   * For `digest`: the slot of the `compare`, and the checksum of the state. For `compare`: the form of the snapshots
   * to compare, which is 0 in logs of earlier releases, and possibly a nonce.
   */
  readonly slot: number;
  readonly digest: number;
}

const checkBytes = entryStartBytes + 17;

/** Releases that do not know this entry skip it. */
export function encodeCheck({ step, node, slot, digest }: Check): Uint8Array {
  const entry = new Uint8Array(checkBytes);
  const numbers = beginEntry(entry, entryKind.check, { client: addressOf("learner", node), replyTo: 0 });
  numbers.setUint8(entryStartBytes, checkSteps.indexOf(step));
  setIntegerAt(numbers, entryStartBytes + 1, slot);
  numbers.setUint32(entryStartBytes + 9, digest, true);
  return entry;
}

function readCheck(entry: ByteReader, sender: Address): Check {
  const step = checkSteps[entry.u8("step")];
  if (step === undefined) throw new DecodeError("step", entry.offset - 1, `a number below ${checkSteps.length}`);
  const slot = entry.integer("slot");
  const digest = entry.u32("digest");
  entry.skip(4, "unused");
  return { step, node: nodeOf(sender), slot, digest };
}

/** Whether a client may send this entry. The others come from replicas. */
export function isOfClient(entry: Uint8Array): boolean {
  return entry[4] !== entryKind.due && entry[4] !== entryKind.check;
}

/**
 * Whether a request contains exactly one entry that only reads. Clients without the permission to write may send such a
 * request.
 */
export function isRead(command: Uint8Array): boolean {
  return command.length > entryStartBytes && u32(command, 0) === command.length - 4 && command[4] === entryKind.read;
}

/**
 * Whether a command or query begins with one of these bytes. Invalid bytes run nowhere, so they count as none.
 *
 * @param calls a complete entry, or a read that a `QueryWriter` has written
 */
export function hasCallOfKind(calls: Uint8Array, isEntry: boolean, kinds: ReadonlySet<number>): boolean {
  return hasCall(calls, isEntry, (at) => kinds.has(calls[at] ?? -1));
}

/** Like `hasCallOfKind`, with a test for the offset at which a call begins. */
export function hasCall(calls: Uint8Array, isEntry: boolean, matches: (at: number) => boolean): boolean {
  let at = isEntry ? (callsStarts.get(calls[4]) ?? calls.length) : queryStartBytes;
  for (; at + 4 < calls.length; at += 4 + u32(calls, at)) {
    if (u32(calls, at) > 0 && matches(at + 4)) return true;
  }
  return false;
}

/** Where the calls of an entry begin, by its kind. */
const callsStarts: ReadonlyMap<number | undefined, number> = new Map([
  [entryKind.request, requestStartBytes],
  [entryKind.read, entryStartBytes + queryStartBytes],
  [entryKind.due, entryStartBytes + 4],
]);

/** Writes the header of a request before it is sent or repeated. */
export function addressRequest(request: Uint8Array, header: RequestHeader): void {
  const numbers = beginEntry(request, entryKind.request, header);
  setIntegerAt(numbers, entryStartBytes, header.session);
  setIntegerAt(numbers, entryStartBytes + 8, header.sequence);
  setIntegerAt(numbers, entryStartBytes + 16, header.acknowledged);
}

/**
 * Writes the number of a read before it is sent or repeated.
 *
 * @param isUrgent whether the client wants an answer even if there is nothing new
 */
export function numberRead(read: Uint8Array, sequence: number, isUrgent = false): void {
  setIntegerAt(new DataView(read.buffer, read.byteOffset, queryStartBytes), 0, sequence);
  if (isUrgent) read[queryStartBytes - 1] = 0x80;
}

/** The count of a read. @throws DecodeError */
export function readCount(read: ByteReader): { readonly count: number; readonly isUrgent: boolean } {
  const count = read.u32("query count");
  return { count: count & 0x7fffffff, isUrgent: count > 0x7fffffff };
}

/** The initial capacity of a request or a read. */
const leastBytes = 128;

/** Collects commands or queries behind a header, which ends with their number. One writer serves many requests. */
export class CallWriter<Header> {
  readonly #startBytes: number;
  readonly #address: (calls: Uint8Array, header: Header) => void;
  readonly #writer: PieceWriter;
  readonly #mostBytes: number;
  #header: Header | undefined;
  /** The number of commands or queries so far. */
  count = 0;

  /**
   * @param startBytes the size of the header
   * @param address writes the header, except its last 4 bytes
   * @param capacityBytes the initial capacity
   * @param mostBytes the limit for a single call; several calls together have at most `limits.valueBytes`
   */
  constructor(
    startBytes: number,
    address: (calls: Uint8Array, header: Header) => void,
    capacityBytes = 0,
    mostBytes: number = limits.valueBytes,
  ) {
    this.#startBytes = startBytes;
    this.#address = address;
    this.#mostBytes = mostBytes;
    this.#writer = new PieceWriter(Math.max(capacityBytes, leastBytes));
  }

  /** Begins anew. What was not taken is dropped. Without a header here, the caller must write it before it sends the bytes. */
  begin(header?: Header): void {
    this.#writer.clear();
    this.#writer.reserve(this.#startBytes);
    this.#header = header;
    this.count = 0;
  }

  /** The size with the present calls. */
  get sizeBytes(): number {
    return this.#writer.length;
  }

  /**
   * Adds the command or query that `write` writes. If `write` throws, nothing is added.
   *
   * @returns false if all together would exceed `limits.valueBytes`; the call then belongs in another request
   * @throws LimitError when it is too large for any request
   */
  add(write: (call: ByteWriter) => void): boolean {
    const writer = this.#writer;
    const at = writer.length;
    writer.u32(0);
    try {
      write(writer);
    } catch (failure) {
      writer.truncate(at);
      throw failure;
    }
    const end = writer.length;
    if (end <= (this.count === 0 ? this.#mostBytes : limits.valueBytes)) {
      writer.setU32(at, end - at - 4);
      this.count += 1;
      return true;
    }
    writer.truncate(at);
    if (this.count === 0) throw new LimitError("valueBytes", end, { limitBytes: this.#mostBytes });
    return false;
  }

  /** Returns the header and the calls. Nothing that is written later overwrites these bytes. */
  take(): Uint8Array {
    this.#writer.setU32(this.#startBytes - 4, this.count);
    const calls = this.#writer.takePiece();
    if (this.#header !== undefined) this.#address(calls, this.#header);
    return calls;
  }
}

/** Collects commands into a request, which the client repeats as a whole. */
export class RequestWriter extends CallWriter<RequestHeader> {
  constructor(capacityBytes?: number, mostBytes?: number) {
    super(requestStartBytes, addressRequest, capacityBytes, mostBytes);
  }
}

/** Collects queries into a read. Its header is the number that the reply repeats. */
export class QueryWriter extends CallWriter<number> {
  constructor(capacityBytes?: number, mostBytes?: number) {
    super(queryStartBytes, numberRead, capacityBytes, mostBytes);
  }
}

/** The fields of an entry. A replica uses the same object for all entries. */
export class EntryHeader {
  kind: keyof typeof entryKind = "open";
  client: Address = 0;
  replyTo = 0;
  nonce = 0;
  session = 0;
  sequence = 0;
  acknowledged = 0;
  /** The number of commands, and the offsets at which they begin and end. */
  count = 0;
  commandsStart = 0;
  commandsEnd = 0;
  check: Check | undefined;

  /** Reads an entry from after its size to its end. @throws DecodeError */
  read(entry: ByteReader): void {
    const { numbers, offset: at } = entry;
    entry.skip(entryStartBytes - 4, "entry start");
    const kind = numbers.getUint8(at);
    this.client = numbers.getUint32(at + 1, true);
    if (!isAddress(this.client)) throw new DecodeError("client", at + 1, `an address, got ${this.client}`);
    this.replyTo = numbers.getUint32(at + 5, true);
    switch (kind) {
      case entryKind.open:
        this.kind = "open";
        this.nonce = entry.integer("nonce");
        return entry.end("open");
      case entryKind.request: {
        this.kind = "request";
        const start = entry.offset;
        entry.skip(requestStartBytes - entryStartBytes, "request start");
        this.session = integerAt(numbers, start);
        this.sequence = integerAt(numbers, start + 8);
        this.acknowledged = integerAt(numbers, start + 16);
        // The next sequence must be a safe integer, too.
        if (this.session > mostInteger || Math.max(this.sequence, this.acknowledged) >= mostInteger) {
          throw new DecodeError("request start", start, "integers below 2^53 - 1");
        }
        this.count = numbers.getUint32(start + 24, true);
        break;
      }
      case entryKind.read:
        this.kind = "read";
        this.sequence = entry.integer("sequence");
        this.count = readCount(entry).count;
        break;
      case entryKind.close:
        this.kind = "close";
        this.session = entry.integer("session");
        return entry.end("close");
      case entryKind.due:
        this.kind = "due";
        this.count = entry.u32("command count");
        break;
      case entryKind.check:
        this.kind = "check";
        this.check = readCheck(entry, this.client);
        return entry.end("check");
      default:
        throw new DecodeError("entry kind", at, `0 to ${entryKind.check}, got ${kind}`);
    }
    this.commandsStart = entry.offset;
    skipAll(entry, this.count);
    this.commandsEnd = entry.offset;
  }
}

/**
 * Returns the end of the entry that begins at `at`, and sets `entry` to read it from after its size. Undefined if the
 * value ends before the entry.
 */
export function entryEnd(entry: ByteReader, value: Value, at: number): number | undefined {
  if (value.length - at < 4) return undefined;
  const sizeBytes = u32(value, at);
  const start = at + 4;
  if (sizeBytes > value.length - start) return undefined;
  entry.reset(value, start, start + sizeBytes);
  return start + sizeBytes;
}

/** The headers of the entries of a value. Invalid entries are left out, as replicas skip them. */
export function* headersOf(value: Value): Generator<EntryHeader, undefined> {
  const entry = new ByteReader(value);
  for (let at = entryEnd(entry, value, 0); at !== undefined; at = entryEnd(entry, value, at)) {
    const header = new EntryHeader();
    try {
      header.read(entry);
    } catch (failure) {
      if (failure instanceof DecodeError) continue;
      throw failure;
    }
    yield header;
  }
  return undefined;
}

/** The queries of a read, as their clients wrote them. */
export function queriesOf(read: Uint8Array): readonly Uint8Array[] {
  const reader = new ByteReader(read, 8);
  return Array.from({ length: readCount(reader).count }, () => reader.bytes("query"));
}

/** The commands of a request, as their client wrote them. */
export function commandsOf(request: Uint8Array): readonly Uint8Array[] {
  const reader = new ByteReader(request, requestStartBytes - 4);
  return Array.from({ length: reader.u32("command count") }, () => reader.bytes("command"));
}

/** Skips `count` commands. Each must be complete, and no bytes may follow the last one. @throws DecodeError */
export function skipAll(commands: ByteReader, count: number): void {
  const { numbers, offset, endOffset: end } = commands;
  let at = offset;
  for (let i = 0; i < count; i++) {
    if (end - at < 4) throw new DecodeError("command length", at, `4 bytes, got ${end - at}`);
    const length = numbers.getUint32(at, true);
    at += 4;
    if (length > end - at) throw new DecodeError("command", at, `${length} bytes, got ${end - at}`);
    at += length;
  }
  if (at < end) throw new DecodeError("commands", at, `the end, got ${end - at} more bytes`);
  commands.offset = at;
}

/** Writes the beginning that all kinds of entries have in common. Returns the numbers of the entry, to write the others. */
function beginEntry(entry: Uint8Array, kind: number, { client, replyTo }: Sender): DataView {
  const numbers = new DataView(entry.buffer, entry.byteOffset, entry.length);
  numbers.setUint32(0, entry.length - 4, true);
  numbers.setUint8(4, kind);
  numbers.setUint32(5, client, true);
  numbers.setUint32(9, replyTo, true);
  return numbers;
}
