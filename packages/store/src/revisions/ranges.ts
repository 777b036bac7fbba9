/**
 * Reads ranges of keys, as they are now or as they were after an earlier revision.
 */
import { limits } from "@synod/protocol";
import type { ByteWriter } from "@synod/wire";
import { boundsOf } from "./bounds.ts";
import { RangeVersions } from "./range-versions.ts";
import { absent } from "../memory/key-table.ts";
import type { Revisions } from "./revisions.ts";
import { compareBytes } from "../memory/sorted-keys.ts";
import { StoreError } from "../format/store-error.ts";
import type { PageQuery, PageRequest } from "../format/transactions.ts";
import type { KeyRange } from "../format/types.ts";
import { newStamp, type Stamp } from "../memory/versions.ts";

/** A page of records ends when it has this many bytes. One more record still fits. */
export const pageBytes = limits.answerBytes / 4;

export class Ranges {
  readonly #revisions: Revisions;
  readonly #stamp = newStamp();
  readonly #other = newStamp();
  /** The number of keys and changes that all reads have examined, except for plain pages, which their size limits. */
  examined = 0;

  constructor(revisions: Revisions) {
    this.#revisions = revisions;
  }

  /** The entries of the present keys in a range, in order. */
  now(range: KeyRange): Iterable<number> {
    const { state } = this.#revisions;
    if (range.end !== undefined) return state.range(range.key, boundsOf(range).end);
    const found = state.find(range.key, 0, range.key.length);
    return found === absent ? [] : [found];
  }

  /**
   * @param isContinued the reader holds the revision
   * @throws StoreError for a revision that is compacted or does not exist yet
   */
  requireRevision(revision: number | undefined, isContinued = false): void {
    const { visible, compacted, oldest } = this.#revisions;
    if (revision === undefined || revision === 0) return;
    if (revision > visible) throw new StoreError("futureRevision", visible);
    if (revision < (isContinued ? oldest : compacted)) throw new StoreError("compacted", compacted);
  }

  /** Answers a query for a page. If more pages follow, it holds their revision. @throws StoreError */
  page(request: PageQuery, reply: ByteWriter): void {
    const { revision = 0, changes = 0, isContinued, isUncounted } = request;
    // A replica that is behind lacks the changes of the next revision.
    this.requireRevision(changes > 0 ? revision + 1 : revision, isContinued);
    if (this.write(request, reply, pageBytes, isUncounted))
      this.#revisions.holds.add(revision || this.#revisions.current);
  }

  /** Writes the number of keys of a range, and the requested records. Returns whether they end early, after `maxBytes`. */
  write(request: PageRequest, reply: ByteWriter, maxBytes: number, isUncounted = false): boolean {
    const { visible, log } = this.#revisions;
    const { revision = 0, changes = 0, limit = 0, skip = 0, countOnly, keysOnly } = request;
    const unseen = revision === 0 ? log.next : Math.min(log.next, log.after(revision) + changes);
    reply.integer(visible);
    const isOneKey = request.end === undefined && unseen === log.next && skip === 0 && !isFiltered(request);
    if (isOneKey && maxBytes >= pageBytes) {
      this.#writeOne(request, reply);
      return false;
    }
    const range = new RangeVersions(this.#revisions, boundsOf(request), unseen);
    reply.integer(isUncounted ? 0 : range.count());
    this.examined += range.countCost + (examinesAll(request) ? range.keyCount : 0);
    const flagsAt = reply.length;
    reply.u8(0);
    reply.u8(0);
    const countAt = reply.length;
    reply.u32(0);
    if (countOnly === true) return false;
    let [seen, written, endsEarly] = [0, 0, false];
    for (const place of this.#inOrder(request, range.places())) {
      seen += 1;
      if (seen <= skip) continue;
      const isAll = limit > 0 && written === limit;
      if (isAll || reply.length - countAt >= maxBytes) {
        reply.setU8(flagsAt, 1);
        endsEarly = !isAll;
        reply.setU8(flagsAt + 1, isAll ? 0 : 1);
        break;
      }
      this.writeRecord(place, reply, keysOnly !== true);
      written += 1;
    }
    reply.setU32(countAt, written);
    return endsEarly;
  }

  /** The rest of `write` for one key as it is now, which is most reads. Its hash finds it without a search. */
  #writeOne({ key, countOnly, keysOnly }: PageRequest, reply: ByteWriter): void {
    const { state } = this.#revisions;
    const found = state.find(key, 0, key.length);
    const isWanted = found !== absent && countOnly !== true;
    reply.integer(found === absent ? 0 : 1);
    reply.u8(0);
    reply.u8(0);
    reply.u32(isWanted ? 1 : 0);
    if (isWanted) this.writeRecord(state.entries.place(found), reply, keysOnly !== true);
  }

  /** Writes the version at a place as a record. */
  writeRecord(place: number, reply: ByteWriter, withValue = true): void {
    const { versions } = this.#revisions.state.entries;
    reply.u32(versions.keyBytes(place));
    versions.writeKey(place, reply);
    reply.u32(withValue ? versions.valueBytes(place) : 0);
    if (withValue) versions.writeValue(place, reply);
    const stamp = this.#stamp;
    this.#revisions.readStamp(place, stamp);
    reply.integer(stamp.created);
    reply.integer(stamp.modified);
    reply.integer(stamp.version);
    reply.u32(stamp.leaseLow);
    reply.u32(stamp.leaseHigh);
  }

  /** The places of a range's versions in the requested order. */
  #inOrder(request: PageRequest, places: Iterable<number>): Iterable<number> {
    const { order, limit = 0, skip = 0 } = request;
    const wanted = isFiltered(request) ? this.#filtered(request, places) : places;
    if (order === undefined || !isSorted(request)) return wanted;
    const { by, descending } = order;
    if (by === "key") return [...wanted].reverse();
    const sign = descending === true ? -1 : 1;
    const { versions } = this.#revisions.state.entries;
    // One more than the limit shows whether the range has more.
    const count = limit > 0 ? skip + limit + 1 : Infinity;
    if (by === "value") {
      const valueOf = (place: number): Uint8Array => versions.valueView(place);
      return lowest(wanted, count, valueOf, (one, other) => sign * compareBytes(one, other, 0, other.length));
    }
    const stampOf = (place: number): number => {
      this.#revisions.readStamp(place, this.#other);
      return stamped(by, this.#other);
    };
    return lowest(wanted, count, stampOf, (one, other) => sign * (one - other));
  }

  *#filtered(request: PageRequest, places: Iterable<number>): Generator<number, undefined> {
    const { minModRevision = 0, minCreateRevision = 0 } = request;
    const maxModRevision = request.maxModRevision || Infinity;
    const maxCreateRevision = request.maxCreateRevision || Infinity;
    const stamp = this.#other;
    for (const place of places) {
      this.#revisions.readStamp(place, stamp);
      if (stamp.modified < minModRevision || stamp.modified > maxModRevision) continue;
      if (stamp.created < minCreateRevision || stamp.created > maxCreateRevision) continue;
      yield place;
    }
    return undefined;
  }
}

/**
 * The `count` places with the lowest ranks, in order; equal ranks keep their order. Each waiter of a lock asks for one key
 * of its whole queue, so the others are not sorted.
 */
function lowest<Rank>(
  places: Iterable<number>,
  count: number,
  rankOf: (place: number) => Rank,
  compare: (one: Rank, other: Rank) => number,
): readonly number[] {
  let kept: { readonly place: number; readonly rank: Rank }[] = [];
  const best = () => kept.sort((one, other) => compare(one.rank, other.rank)).slice(0, count);
  let bound: Rank | undefined;
  for (const place of places) {
    const rank = rankOf(place);
    if ((bound !== undefined && compare(rank, bound) >= 0) || kept.push({ place, rank }) < 2 * count) continue;
    kept = best();
    bound = kept.at(-1)?.rank;
  }
  return best().map(({ place }) => place);
}

/** Whether a page may take as long as the whole range. */
export function examinesAll(request: PageRequest): boolean {
  return isFiltered(request) || isSorted(request);
}

/** Whether the order differs from that of the store's index. */
function isSorted({ order }: PageRequest): boolean {
  return order !== undefined && (order.by !== "key" || order.descending === true);
}

function isFiltered(request: PageRequest): boolean {
  return Boolean(
    request.minModRevision || request.maxModRevision || request.minCreateRevision || request.maxCreateRevision,
  );
}

function stamped(by: "version" | "createRevision" | "modRevision", stamp: Stamp): number {
  if (by === "version") return stamp.version;
  return by === "createRevision" ? stamp.created : stamp.modified;
}
