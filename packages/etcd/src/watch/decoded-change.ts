/** Gives the encoder of events a change that the store's client has decoded, in the form of a change within a reply. */
import type { RecordFields } from "../services/encode-records.ts";
import type { KeyChange } from "../store.ts";

type Decoded = KeyChange["record"];

const noBytes: Uint8Array = new Uint8Array(0);

class DecodedRecord implements RecordFields {
  keyBytes = 0;
  valueBytes = 0;
  createRevision = 0;
  modRevision = 0;
  version = 0;
  leaseLow = 0;
  leaseHigh = 0;
  #key = noBytes;
  #value = noBytes;

  set({ key, value, createRevision, modRevision, version, lease }: Decoded): void {
    this.#key = key;
    this.#value = value;
    this.keyBytes = key.length;
    this.valueBytes = value.length;
    this.createRevision = createRevision;
    this.modRevision = modRevision;
    this.version = version;
    this.leaseLow = lease === 0n ? 0 : Number(BigInt.asUintN(32, lease));
    this.leaseHigh = lease === 0n ? 0 : Number(BigInt.asUintN(32, lease >> 32n));
  }

  copyKey(to: Uint8Array, at: number): void {
    to.set(this.#key, at);
  }

  copyValue(to: Uint8Array, at: number): void {
    to.set(this.#value, at);
  }
}

export class DecodedChange {
  readonly revision: number;
  isDeletion = false;
  hasPrevious = false;
  readonly record = new DecodedRecord();
  readonly previous = new DecodedRecord();

  constructor(revision: number) {
    this.revision = revision;
  }

  set({ kind, record, previous }: KeyChange): void {
    this.isDeletion = kind === "delete";
    this.hasPrevious = previous !== undefined;
    this.record.set(record);
    if (previous !== undefined) this.previous.set(previous);
  }
}
