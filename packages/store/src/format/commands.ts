/** Writes the commands and queries of a store with revisions, and reads the replies to them. */
import type { ByteReader, ByteWriter } from "@synod/wire";
import { commandKind, queryKind } from "./key-value.ts";
import { readNumber, writeNumber, writeRange, writeTransaction, type PageRequest } from "./transactions.ts";
import { whole } from "./whole.ts";
import { expectReply } from "./replies.ts";
import type { LeaseRecord, Retention, Transaction } from "./types.ts";

export type { PageRequest } from "./transactions.ts";
export { readRangePage, readTransactionReply, type RangePage } from "./replies.ts";

/** Gives the store revisions if it has none. `readOk` reads the reply. */
export function encodeBegin(command: ByteWriter): void {
  command.u8(commandKind.begin);
}

/**
 * Writes a transaction as a command. A transaction without writes can also be a query. `readTransactionReply` reads the
 * reply. @throws LimitError, RangeError
 */
export function encodeTransaction(command: ByteWriter, transaction: Transaction): void {
  whole(command, () => {
    command.u8(commandKind.transaction);
    writeTransaction(command, transaction);
  });
}

/** A query. Answered by `readRangePage`. @throws LimitError, RangeError */
export function encodeRange(query: ByteWriter, request: PageRequest): void {
  whole(query, () => {
    query.u8(queryKind.range);
    writeRange(query, request);
    if (request.changes) query.u32(request.changes);
  });
}

/** Forgets the state before a revision. Answered by `readStoreRevision`. */
export function encodeCompact(command: ByteWriter, revision: number): void {
  command.u8(commandKind.compact);
  command.integer(revision);
}

/** Sets how many earlier changes are kept, unless they are compacted before. Answered by `readStoreRevision`. */
export function encodeRetain(command: ByteWriter, { changes, sizeBytes, seconds = 0 }: Retention): void {
  command.u8(commandKind.retain);
  command.integer(changes);
  command.integer(sizeBytes);
  command.integer(seconds);
}

/** Grants a lease with this number, or with a free number if it is 0n. Answered by `readLease`. @throws RangeError */
export function encodeGrant(command: ByteWriter, id: bigint, ttlSeconds: number): void {
  whole(command, () => {
    command.u8(commandKind.grant);
    writeNumber(command, id, "lease");
    command.integer(ttlSeconds);
  });
}

/** Ends a lease and deletes its keys. Answered by `readStoreRevision`. @throws RangeError */
export function encodeRevoke(command: ByteWriter, id: bigint): void {
  writeLeaseKind(command, commandKind.revoke, id);
}

/** Renews a lease for its whole time. Answered by `readLease`. @throws RangeError */
export function encodeRenew(command: ByteWriter, id: bigint): void {
  writeLeaseKind(command, commandKind.renew, id);
}

/** Ends a lease unless it was renewed since. Answered by `readStoreRevision`. */
export function encodeExpire(command: ByteWriter, id: bigint, renewal: number): void {
  writeLeaseKind(command, commandKind.expire, id);
  command.integer(renewal);
}

/** Asks for a lease. A query. Answered by `readLease`. @throws RangeError */
export function encodeLease(query: ByteWriter, id: bigint, withKeys: boolean): void {
  writeLeaseKind(query, queryKind.lease, id);
  query.u8(withKeys ? 1 : 0);
}

/** Asks for the numbers of all leases. A query. Answered by `readLeases`. */
export function encodeLeases(query: ByteWriter): void {
  query.u8(queryKind.leases);
}

/** The revision of the store after a command. @throws StoreError, DecodeError */
export function readStoreRevision(reply: ByteReader): number {
  expectReply(reply, "revision");
  return reply.integer("revision");
}

/** @throws StoreError, DecodeError */
export function readLease(reply: ByteReader): LeaseRecord {
  expectReply(reply, "lease");
  const id = readNumber(reply, "lease");
  const ttlSeconds = reply.integer("seconds to live");
  const remainingSeconds = reply.integer("milliseconds left") / 1000;
  const keys: LeaseRecord["keys"][number][] = [];
  for (let left = reply.u32("count of keys"); left > 0; left--) keys.push(new Uint8Array(reply.bytes("key")));
  if (reply.remaining === 0) return { id, ttlSeconds, remainingSeconds, keys };
  return { id, ttlSeconds, remainingSeconds, keys, revision: reply.integer("revision") };
}

/** @throws StoreError, DecodeError */
export function readLeases(reply: ByteReader): readonly bigint[] {
  expectReply(reply, "leases");
  const ids: bigint[] = [];
  for (let left = reply.u32("count of leases"); left > 0; left--) ids.push(readNumber(reply, "lease"));
  return ids;
}

function writeLeaseKind(writer: ByteWriter, kind: number, id: bigint): void {
  whole(writer, () => {
    writer.u8(kind);
    writeNumber(writer, id, "lease");
  });
}
