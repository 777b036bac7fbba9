/**
 * Encodes records as messages `KeyValue`, straight from a reply of the store. The general encoder would need an object for each record, a
 * look-up for each of its fields, and a second copy of each value.
 */
import type { EncodedRecords, RecordInReply } from "@synod/store/internal";
import { putVarint, varintBytes } from "../protobuf/varint.ts";

/** The first byte of each field: its number times 8, plus 2 if a length follows. */
const tags = { kvs: 18, key: 10, createRevision: 16, modRevision: 24, version: 32, value: 42, lease: 48 } as const;

/** The field `kvs` of a `RangeResponse`. */
export function encodeRecords(records: EncodedRecords): Buffer {
  let sizeBytes = 0;
  records.forEach((record) => (sizeBytes += bytesSize(recordSize(record))));
  const bytes = Buffer.allocUnsafe(sizeBytes);
  let at = 0;
  records.forEach((record) => (at = putRecord(bytes, at, tags.kvs, record)));
  return bytes;
}

export function recordSize(record: RecordInReply): number {
  const { keyBytes, valueBytes, createRevision, modRevision, version } = record;
  const numbers = numberSize(createRevision) + numberSize(modRevision) + numberSize(version);
  return bytesSize(keyBytes) + numbers + bytesSize(valueBytes) + leaseSize(record);
}

/** Includes the tag. A field with the value 0 is left out. */
function numberSize(number: number): number {
  if (number === 0) return 0;
  let size = 2;
  for (let limit = 128; number >= limit; limit *= 128) size += 1;
  return size;
}

export function bytesSize(length: number): number {
  return numberSize(length) + length;
}

function leaseSize({ leaseLow, leaseHigh }: RecordInReply): number {
  return leaseLow === 0 && leaseHigh === 0 ? 0 : 1 + varintBytes(leaseLow, leaseHigh);
}

/** This function and the next three return the offset behind what they have written. */
export function putRecord(bytes: Buffer, at: number, tag: number, record: RecordInReply): number {
  return putFields(bytes, putNumber(bytes, at, tag, recordSize(record)), record);
}

export function putFields(bytes: Buffer, at: number, record: RecordInReply): number {
  at = putNumber(bytes, at, tags.key, record.keyBytes);
  record.copyKey(bytes, at);
  at = putNumber(bytes, at + record.keyBytes, tags.createRevision, record.createRevision);
  at = putNumber(bytes, at, tags.modRevision, record.modRevision);
  at = putNumber(bytes, at, tags.version, record.version);
  at = putNumber(bytes, at, tags.value, record.valueBytes);
  record.copyValue(bytes, at);
  return putLease(bytes, at + record.valueBytes, record);
}

export function putNumber(bytes: Buffer, at: number, tag: number, number: number): number {
  if (number === 0) return at;
  bytes[at++] = tag;
  for (; number > 127; number = Math.floor(number / 128)) bytes[at++] = (number & 127) | 128;
  bytes[at] = number;
  return at + 1;
}

function putLease(bytes: Buffer, at: number, { leaseLow, leaseHigh }: RecordInReply): number {
  if (leaseLow === 0 && leaseHigh === 0) return at;
  bytes[at] = tags.lease;
  return putVarint(bytes, at + 1, leaseLow, leaseHigh);
}
