/**
 * The records of a page, left in the bytes of the reply. A server that only encodes them again needs no object and no view for each
 * record. That saves a quarter of the processor time of a list.
 */
import { ByteReader, copyBytes } from "@synod/wire/internal";
import { numberOf } from "./transactions.ts";
import type { KeyRecord } from "./types.ts";

const noReply = new ByteReader(new Uint8Array(0));

/** One record within a reply. `read` moves it to the next. */
export class RecordInReply {
  keyBytes = 0;
  valueBytes = 0;
  createRevision = 0;
  modRevision = 0;
  version = 0;
  /** The unsigned halves of the lease's id. */
  leaseLow = 0;
  leaseHigh = 0;
  readonly #reply: ByteReader;
  #keySource: Uint8Array;
  #valueSource: Uint8Array;
  #keyAt = 0;
  #valueAt = 0;

  constructor(reply = noReply) {
    this.#reply = reply;
    this.#keySource = this.#valueSource = reply.source;
  }

  /** @throws DecodeError */
  read(): void {
    const reply = this.#reply;
    this.keyBytes = reply.u32("key");
    this.#keyAt = reply.offset;
    reply.skip(this.keyBytes, "key");
    this.valueBytes = reply.u32("value");
    this.#valueAt = reply.offset;
    reply.skip(this.valueBytes, "value");
    this.createRevision = reply.integer("created");
    this.modRevision = reply.integer("modified");
    this.version = reply.integer("version");
    this.leaseLow = reply.u32("lease");
    this.leaseHigh = reply.u32("lease");
  }

  /** Stands for a decoded record; `read` must not follow. With a second class for that, V8 would encode lists a fifth more slowly. */
  set({ key, value, createRevision, modRevision, version, lease }: KeyRecord): void {
    this.#keySource = key;
    this.#valueSource = value;
    this.#keyAt = this.#valueAt = 0;
    this.keyBytes = key.length;
    this.valueBytes = value.length;
    this.createRevision = createRevision;
    this.modRevision = modRevision;
    this.version = version;
    this.leaseLow = lease === 0n ? 0 : Number(BigInt.asUintN(32, lease));
    this.leaseHigh = lease === 0n ? 0 : Number(BigInt.asUintN(32, lease >> 32n));
  }

  get lease(): bigint {
    return numberOf(this.leaseLow, this.leaseHigh);
  }

  /** A view of the reply. */
  get key(): Uint8Array {
    return this.#keySource.subarray(this.#keyAt, this.#keyAt + this.keyBytes);
  }

  copyKey(to: Uint8Array, at: number): void {
    copyBytes(this.#keySource, this.#keyAt, this.#keyAt + this.keyBytes, to, at);
  }

  copyValue(to: Uint8Array, at: number): void {
    copyBytes(this.#valueSource, this.#valueAt, this.#valueAt + this.valueBytes, to, at);
  }
}

export class EncodedRecords {
  readonly length: number;
  readonly bytes: Uint8Array;

  constructor(length: number, bytes: Uint8Array) {
    this.length = length;
    this.bytes = bytes;
  }

  /** Each record is valid only during its visit. */
  forEach(visit: (record: RecordInReply) => void): void {
    const record = new RecordInReply(new ByteReader(this.bytes));
    for (let left = this.length; left > 0; left--) {
      record.read();
      visit(record);
    }
  }

  /** The last record, as an array would give it. This reads all records. */
  at(_index: -1): RecordInReply | undefined {
    let last: RecordInReply | undefined;
    this.forEach((record) => (last = record));
    return last;
  }
}
