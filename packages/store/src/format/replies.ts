/**
 * The answers of the store in bytes:
 *
 *     range          revision integer | count integer | 0 or 1: there are more | 0 or 1: the page ends early | records
 *     transaction    revision integer | 0 or 1: it succeeded | replies to its operations
 *     records        count u32 | records
 *     record         key bytes | value bytes | created, modified, version: an integer each | lease number
 *
 *     reply          kind u8, and for a put       0 or 1: a previous record follows | that record
 *                                 a delete        number of keys integer | records
 *                                 a range, a transaction    as above
 */
import { DecodeError, type ByteReader, type ByteWriter } from "@synod/wire";
import { asCopy } from "./data.ts";
import { EncodedRecords } from "./encoded-records.ts";
import { replyKind, throwRefusal } from "./key-value.ts";
import type { StoreError } from "./store-error.ts";
import { readNumber } from "./transactions.ts";
import type { KeyRecord, OperationReply, RangeReply, TransactionReply } from "./types.ts";

export const operationReply = { put: 0, delete: 1, range: 2, transaction: 3 } as const;

/** Some of the requested records. */
export interface RangePage extends RangeReply {
  /** Whether more records are available, because not all of them fitted into the answer. */
  readonly endsEarly: boolean;
}

/** A page with its records in another form. */
export type PageOf<Records> = Omit<RangePage, "records"> & { readonly records: Records };

export const asView = (bytes: Uint8Array): Uint8Array<ArrayBuffer> =>
  bytes.buffer instanceof ArrayBuffer ? (bytes as Uint8Array<ArrayBuffer>) : asCopy(bytes);

export function writeStoreError(reply: ByteWriter, error: StoreError): void {
  reply.u8(replyKind.storeError);
  reply.u8(error.code);
  reply.integer(error.revision);
}

/**
 * Reads the kind of a reply, which must be the expected one. @throws StoreError, LimitError when the store refused the
 * operation; DecodeError
 */
export function expectReply(reply: ByteReader, expected: keyof typeof replyKind): void {
  const at = reply.offset;
  const kind = reply.u8("reply kind");
  if (kind === replyKind[expected]) return;
  throwRefusal(kind, reply);
  throw new DecodeError("reply kind", at, `${expected}, got ${kind}`);
}

/** @throws StoreError, DecodeError */
export function readRangePage(reply: ByteReader): RangePage {
  expectReply(reply, "range");
  return readRangeBody(reply, readRecords);
}

/** The same with records that stay encoded. */
export function readEncodedPage(reply: ByteReader): PageOf<EncodedRecords> {
  expectReply(reply, "range");
  return readRangeBody(reply, leaveRecords);
}

/** @throws StoreError, LimitError, DecodeError */
export function readTransactionReply(reply: ByteReader): TransactionReply {
  expectReply(reply, "transaction");
  return readTransactionBody(reply);
}

function readRangeBody<Records>(reply: ByteReader, read: (reply: ByteReader) => Records): PageOf<Records> {
  return {
    revision: reply.integer("revision"),
    count: reply.integer("count"),
    more: reply.flag("more records"),
    endsEarly: reply.flag("ends early"),
    records: read(reply),
  };
}

function readTransactionBody(reply: ByteReader): TransactionReply {
  const revision = reply.integer("revision");
  const succeeded = reply.flag("succeeded");
  const replies: OperationReply[] = [];
  for (let left = reply.u32("count of replies"); left > 0; left--) replies.push(readOperationReply(reply));
  return { revision, succeeded, replies };
}

export function readOperationReply(reply: ByteReader): OperationReply {
  const at = reply.offset;
  const kind = reply.u8("reply to an operation");
  switch (kind) {
    case operationReply.put:
      return { kind: "put", previous: reply.flag("previous") ? readRecord(reply) : undefined };
    case operationReply.delete:
      return { kind: "delete", deleted: reply.integer("deleted"), previous: readRecords(reply) };
    case operationReply.range: {
      const { revision, count, more, records } = readRangeBody(reply, readRecords);
      return { kind: "range", revision, count, more, records };
    }
    case operationReply.transaction:
      return { kind: "transaction", ...readTransactionBody(reply) };
    default:
      throw new DecodeError("reply to an operation", at, `0 to ${operationReply.transaction}, got ${kind}`);
  }
}

function readRecords(reply: ByteReader): KeyRecord[] {
  const records: KeyRecord[] = [];
  for (let left = reply.u32("count of records"); left > 0; left--) records.push(readRecord(reply));
  return records;
}

function leaveRecords(reply: ByteReader): EncodedRecords {
  return new EncodedRecords(reply.u32("count of records"), asView(reply.raw(reply.remaining, "records")));
}

export function readRecord(reply: ByteReader, keep = asCopy): KeyRecord {
  return {
    key: keep(reply.bytes("key")),
    value: keep(reply.bytes("value")),
    createRevision: reply.integer("created"),
    modRevision: reply.integer("modified"),
    version: reply.integer("version"),
    lease: readNumber(reply, "lease"),
  };
}
