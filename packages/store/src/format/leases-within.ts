/**
 * The calls for a user who may write only some keys. The store refuses them if the lease has a key outside the ranges.
 *
 *     lease within, revoke within    kind u8 | lease | count u32 | ranges
 *     range                          first key | 0 or 1: a key follows | the first key behind the range
 */
import type { ByteReader, ByteWriter } from "@synod/wire";
import { commandKind, queryKind } from "./key-value.ts";
import { writeNumber } from "./transactions.ts";
import { whole } from "./whole.ts";

/** The first key of a range, and the first key behind it; undefined when there is none behind it. */
export interface KeyBounds {
  readonly start: Uint8Array;
  readonly behind: Uint8Array | undefined;
}

/** Checks the keys of a lease. A query. Answered by `readOk`. @param ranges in order, and apart @throws RangeError */
export function encodeLeaseWithin(query: ByteWriter, id: bigint, ranges: readonly KeyBounds[]): void {
  writeCall(query, queryKind.leaseWithin, id, ranges);
}

/** Ends a lease and deletes its keys. Answered by `readStoreRevision`. @param ranges in order, and apart @throws RangeError */
export function encodeRevokeWithin(command: ByteWriter, id: bigint, ranges: readonly KeyBounds[]): void {
  writeCall(command, commandKind.revokeWithin, id, ranges);
}

/** @throws DecodeError */
export function readKeyBounds(call: ByteReader): readonly KeyBounds[] {
  const ranges: KeyBounds[] = [];
  for (let left = call.u32("count of ranges"); left > 0; left--) {
    const start = call.bytes("first key");
    const behind = call.flag("has an end") ? call.bytes("key behind") : undefined;
    ranges.push({ start, behind });
  }
  return ranges;
}

function writeCall(call: ByteWriter, kind: number, id: bigint, ranges: readonly KeyBounds[]): void {
  whole(call, () => {
    call.u8(kind);
    writeNumber(call, id, "lease");
    call.u32(ranges.length);
    for (const { start, behind } of ranges) {
      call.bytes(start);
      call.u8(behind === undefined ? 0 : 1);
      if (behind !== undefined) call.bytes(behind);
    }
  });
}
