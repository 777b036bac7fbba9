import type { ByteWriter } from "@synod/wire";
import { queryKind } from "./key-value.ts";
import { writeNumber } from "./transactions.ts";

/** Asks for a page of a lease's keys, in their order. A query. Answered by `readKeys`. */
export function encodeLeaseKeys(query: ByteWriter, id: bigint, after: Uint8Array | undefined): void {
  query.u8(queryKind.leaseKeys);
  writeNumber(query, id, "lease");
  query.u8(after === undefined ? 0 : 1);
  if (after !== undefined) query.bytes(after);
}

/** Asks for a page of the ids above this one, in their order. A query. Answered by `readLeases`; the last page is empty. */
export function encodeLaterLeases(query: ByteWriter, after: bigint): void {
  query.u8(queryKind.laterLeases);
  writeNumber(query, after, "lease");
}
