/** Finds out whether a query would see a key whose deadline has come, but which no time in the log has deleted yet. */
import type { ByteReader } from "@synod/wire";
import { readIfAccounts } from "../format/if-accounts.ts";
import { queryKind } from "../format/key-value.ts";
import { readRange, readTransaction } from "../format/transactions.ts";
import type { KeyRange, Transaction } from "../format/types.ts";
import { absent } from "../memory/key-table.ts";
import type { KeyValueState } from "../memory/key-value-state.ts";
import { boundsOf, isVersionWithin } from "../revisions/bounds.ts";
import type { Revisions } from "../revisions/revisions.ts";
import { deadlineMs } from "../leases/deadlines.ts";
import type { EntrySet } from "../leases/entry-set.ts";

/** @throws DecodeError */
export function seesOverdue({ leases, state }: Revisions, query: ByteReader, nowMs: number): boolean {
  const overdue: EntrySet[] = [];
  for (const id of leases.deadlines.ids()) {
    const entries = leases.waiting.get(id);
    if (entries === undefined || deadlineMs(id) > nowMs) break;
    overdue.push(entries);
  }
  return overdue.length > 0 && rangesOf(query).some((range) => hasAny(state, range, overdue));
}

function rangesOf(query: ByteReader): readonly KeyRange[] {
  const first = query.u8("query kind");
  switch (first === queryKind.ifAccounts ? readIfAccounts(query).kind : first) {
    case queryKind.get:
      return [{ key: query.bytes("key") }];
    case queryKind.keys:
    case queryKind.entries:
    case queryKind.count:
      return [rangeOfPrefix(query.bytes("prefix"))];
    case queryKind.range:
      return [readRange(query)];
    case queryKind.transaction:
    case queryKind.pagedTransaction:
      return rangesIn(readTransaction(query));
    default:
      return [];
  }
}

function rangesIn({ compare, success, failure }: Transaction): readonly KeyRange[] {
  const operations = [...success, ...failure];
  return [
    ...compare,
    ...operations.flatMap((each) => (each.kind === "transaction" ? rangesIn(each.transaction) : each)),
  ];
}

function rangeOfPrefix(key: Uint8Array): KeyRange {
  const last = key.findLastIndex((byte) => byte < 0xff);
  if (last === -1) return { key, end: Uint8Array.of(0) };
  return { key, end: Uint8Array.from(key.subarray(0, last + 1), (byte, at) => (at === last ? byte + 1 : byte)) };
}

function hasAny(state: KeyValueState, range: KeyRange, overdue: readonly EntrySet[]): boolean {
  const isOverdue = (entry: number): boolean => overdue.some((entries) => entries.has(entry));
  if (range.end === undefined) {
    const found = state.find(range.key, 0, range.key.length);
    return found !== absent && isOverdue(found);
  }
  const bounds = boundsOf(range);
  // Either may have millions of keys, so it goes through the smaller one.
  if (state.countRange(bounds.start, bounds.end) < overdue.reduce((sum, { size }) => sum + size, 0)) {
    for (const entry of state.range(bounds.start, bounds.end)) if (isOverdue(entry)) return true;
    return false;
  }
  const { entries: stored } = state;
  for (const entries of overdue) {
    for (const entry of entries) if (isVersionWithin(bounds, stored.versions, stored.place(entry))) return true;
  }
  return false;
}
