/**
 * Reads ranges of keys, as they are now or as they were after an earlier revision.
 */
import { limits } from "@synod/protocol";
import type { ByteWriter } from "@synod/wire";
import { boundsOf } from "./bounds.ts";
import { examinesAll, inOrder, isFiltered } from "./range-order.ts";
import { RangeVersions } from "./range-versions.ts";
import { absent } from "../memory/key-table.ts";
import type { Revisions } from "./revisions.ts";
import { StoreError } from "../format/store-error.ts";
import type { PageQuery, PageRequest } from "../format/transactions.ts";
import type { KeyRange } from "../format/types.ts";
import { newStamp } from "../memory/versions.ts";

/** A page of records ends when it has this many bytes. One more record still fits. */
export const pageBytes = limits.answerBytes / 4;

export class Ranges {
  readonly #revisions: Revisions;
  readonly #stamp = newStamp();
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
    let seen = 0;
    let written = 0;
    let endsEarly = false;
    for (const place of inOrder(request, range, this.#revisions)) {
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
}
