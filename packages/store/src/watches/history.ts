/**
 * Answers watches that receive each change once, from a place on. The query and its answer:
 *
 *     history    key range | revision integer | changes of it to skip u32 | flags u8
 *     answer     count u32 | changes | next revision integer | returned changes of it u32 | revision of the store integer
 *     change     revision integer | 1 u8 for a deletion | record | 0 or 1: a previous record follows | that record
 *
 * `store-replies.ts` describes records. The record of a deletion contains only the key.
 */
import { limits } from "@synod/protocol";
import { ByteReader, byteString, type ByteWriter } from "@synod/wire/internal";
import type { ChangesByKey } from "./changes-by-key.ts";
import { none } from "../revisions/changes-log.ts";
import { queryKind, replyKind, type ChangePlace } from "../format/key-value.ts";
import type { Recent } from "@synod/replica/internal";
import { boundsOf, isVersionWithin } from "../revisions/bounds.ts";
import type { Ranges } from "../revisions/ranges.ts";
import type { Revisions } from "../revisions/revisions.ts";
import { asCopy } from "../format/data.ts";
import { StoreError } from "../format/store-error.ts";
import { readKeyRange, writeKeyRange } from "../format/transactions.ts";
import { asView, expectReply, readRecord } from "../format/replies.ts";
import type { KeyChange, KeyRange } from "../format/types.ts";

const flag = { previous: 1, noPuts: 2, noDeletes: 4, mayWait: 8, isContinued: 16 } as const;
/** An answer ends when it has this many bytes. One more change still fits, together with the previous value. */
const answerBytes = limits.answerBytes / 8;
/** What follows the changes of an answer. */
const endBytes = 8 + 4 + 8;
const emptyPageBytes = 1 + 4 + endBytes;

export interface HistoryRequest extends KeyRange {
  /** The revision to continue at, and how many of its changes were already returned. */
  readonly from: ChangePlace;
  readonly previous?: boolean | undefined;
  /** Returns only changes of this kind. */
  readonly only?: KeyChange["kind"] | undefined;
  /** Whether the answer waits if there are no changes yet. */
  readonly mayWait?: boolean | undefined;
  /** An earlier page or a transaction holds these changes, so they may be read even if they are compacted. */
  readonly isContinued?: boolean | undefined;
}

export interface HistoryPage {
  readonly changes: readonly (KeyChange & { readonly revision: number })[];
  /** The place where the next page begins. All earlier changes were returned. */
  readonly next: ChangePlace;
  /** The revision of the store at the time of the answer. */
  readonly revision: number;
}

/** Writes the query. `readHistory` reads the answer. @throws LimitError, TypeError */
export function encodeHistory(
  query: ByteWriter,
  { key, end, from, previous, only, mayWait, isContinued }: HistoryRequest,
): void {
  const at = query.length;
  query.u8(queryKind.history);
  try {
    writeKeyRange(query, { key, end });
  } catch (failure) {
    query.truncate(at);
    throw failure;
  }
  query.integer(from.slot);
  query.u32(from.index);
  const left = only === "put" ? flag.noDeletes : only === "delete" ? flag.noPuts : 0;
  query.u8(
    (previous === true ? flag.previous : 0) |
      left |
      (isContinued === true ? flag.isContinued : 0) |
      (mayWait === true ? flag.mayWait : 0),
  );
}

/** @throws StoreError when the requested revision is compacted; DecodeError */
export function readHistory(reply: ByteReader): HistoryPage {
  return readPage(reply, asCopy);
}

/** The same with records that share one copy of the reply. A buffer for each key and value costs more than reading them. */
export function readHistoryTogether(reply: ByteReader): HistoryPage {
  // Most pages of a watch have no changes, and need no copy.
  if (reply.remaining <= emptyPageBytes) return readHistory(reply);
  return readPage(new ByteReader(asCopy(reply.raw(reply.remaining, "history"))), asView);
}

function readPage(reply: ByteReader, keep: typeof asCopy): HistoryPage {
  expectReply(reply, "history");
  const changes: HistoryPage["changes"][number][] = [];
  for (let left = reply.u32("count of changes"); left > 0; left--) {
    const revision = reply.integer("revision");
    const kind = reply.flag("deleted") ? "delete" : "put";
    const record = readRecord(reply, keep);
    const previous = reply.flag("previous") ? readRecord(reply, keep) : undefined;
    changes.push(previous === undefined ? { revision, kind, record } : { revision, kind, record, previous });
  }
  const next = { slot: reply.integer("next revision"), index: reply.u32("next place") };
  return { changes, next, revision: reply.integer("revision") };
}

/** Answers the query. @throws StoreError, DecodeError */
export function writeHistory(
  revisions: Revisions,
  ranges: Ranges,
  byKey: ChangesByKey,
  query: ByteReader,
  recent: Recent,
  reply: ByteWriter,
): void {
  const range = readKeyRange(query);
  const asked = { slot: query.integer("from revision"), index: query.u32("from place") };
  const flags = query.u8("flags");
  query.end("history");
  const { log, compacted, current, oldest } = revisions;
  const from = revisions.placeFor(asked, recent);
  const isContinued = (flags & flag.isContinued) !== 0 || recent.knownThrough !== undefined;
  if (from.slot < (isContinued ? oldest : compacted)) throw new StoreError("compacted", compacted);
  const bounds = boundsOf(range);
  const isInRange = (change: number) => isVersionWithin(bounds, revisions.state.entries.versions, log.keyOf(change));
  reply.u8(replyKind.history);
  const countAt = reply.length;
  reply.u32(0);
  let count = 0;
  let examined = 0;
  const start = log.after(from.slot - 1) + from.index;
  const { changes, next: end } = byKey.pageSince(byteString(sharedStart(range)), start, isInRange);
  let next = end;
  for (const change of changes) {
    if (reply.length - countAt >= answerBytes) {
      next = change;
      break;
    }
    examined += 1;
    if ((flags & (log.isDeletion(change) ? flag.noDeletes : flag.noPuts)) !== 0) continue;
    if (!isInRange(change)) continue;
    count += 1;
    writeChange(revisions, ranges, change, (flags & flag.previous) !== 0, reply);
  }
  recent.spend?.(examined);
  reply.setU32(countAt, count);
  // A replica that is behind keeps the place, because another one may have returned a part of that revision.
  writePlace(revisions, next, from.slot > current ? from : { slot: current + 1, index: 0 }, reply);
  reply.integer(current);
  revisions.holds.add(next < log.next ? log.revision(next) : current + 1);
  if (count === 0 && next >= log.next && (flags & flag.mayWait) !== 0) {
    recent.wait(byteString(sharedStart(range)), range.end === undefined);
  }
}

/** Writes the place of the change with this number, or `end` if there is no such change yet. */
function writePlace({ log }: Revisions, change: number, end: ChangePlace, reply: ByteWriter): void {
  const revision = change < log.next ? log.revision(change) : end.slot;
  reply.integer(revision);
  reply.u32(change < log.next ? change - log.after(revision - 1) : end.index);
}

function writeChange(
  revisions: Revisions,
  ranges: Ranges,
  change: number,
  withPrevious: boolean,
  reply: ByteWriter,
): void {
  const { log, state } = revisions;
  const written = log.written(change);
  const before = log.before(change);
  const revision = log.revision(change);
  reply.integer(revision);
  reply.u8(written === none ? 1 : 0);
  if (written !== none) ranges.writeRecord(written, reply);
  else {
    reply.bytes(state.entries.versions.key(before));
    reply.u32(0);
    for (const number of [0, revision, 0, 0]) reply.integer(number);
  }
  const isTold = withPrevious && before !== none;
  reply.u8(isTold ? 1 : 0);
  if (isTold) ranges.writeRecord(before, reply);
}

/** The longest beginning that all keys of a range must share. */
export function sharedStart({ key, end }: KeyRange): Uint8Array {
  if (end === undefined) return key;
  // An end of one zero byte means that the range has no end.
  if (end.length === 1 && end[0] === 0) return new Uint8Array(0);
  let shared = 0;
  while (shared < key.length && key[shared] === end[shared]) shared += 1;
  // All keys from `ab` to `ac` begin with `ab`.
  const isPrefix = end.length === shared + 1 && (key[shared] ?? -2) + 1 === end[shared];
  return key.subarray(0, isPrefix ? shared + 1 : shared);
}
