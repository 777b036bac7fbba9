/**
 * Whether a key belongs to a range, as etcd defines ranges: without an end, the range is a single key; if the end is
 * one zero byte, it contains all keys from the first one on.
 */

export interface Range {
  readonly key: Uint8Array;
  readonly end: Uint8Array | undefined;
}

export function isWithin({ key: from, end }: Range, key: Uint8Array): boolean {
  const behindStart = Buffer.compare(key, from);
  if (end === undefined) return behindStart === 0;
  return behindStart >= 0 && (isOpen(end) || Buffer.compare(key, end) < 0);
}

/** Whether a range with this end has no upper limit. */
export function isOpen(end: Uint8Array): boolean {
  return end.length === 1 && end[0] === 0;
}

/** A range that has an end. */
export interface WholeRange extends Range {
  readonly end: Uint8Array;
}

/** Whether a range that is not empty lies within `outer`. */
export function contains(outer: WholeRange, { key, end }: Range): boolean {
  if (!isWithin(outer, key)) return false;
  return end === undefined || isOpen(outer.end) || (!isOpen(end) && Buffer.compare(end, outer.end) <= 0);
}

/** The smallest range that contains all of these ranges; undefined if there are none. */
export function rangeOfAll(ranges: Iterable<Range>): WholeRange | undefined {
  let all: WholeRange | undefined;
  for (const range of ranges) {
    const own = { key: range.key, end: endOf(range) };
    all ??= own;
    const key = Buffer.compare(own.key, all.key) < 0 ? own.key : all.key;
    const isLonger = !isOpen(all.end) && (isOpen(own.end) || Buffer.compare(own.end, all.end) > 0);
    all = { key, end: isLonger ? own.end : all.end };
  }
  return all;
}

/** The first key behind a range. */
function endOf({ key, end }: Range): Uint8Array {
  return end ?? Buffer.concat([key, Buffer.alloc(1)]);
}

/** Watches may have bounds of any length, and two long ones would not fit into a query. */
const maxBoundBytes = 1024;

/** A range with short bounds that contains this one; undefined if its own are short. */
export function widened({
  key,
  end,
}: {
  readonly key: Uint8Array;
  readonly end?: Uint8Array | undefined;
}): WholeRange | undefined {
  if (key.length <= maxBoundBytes && (end?.length ?? 0) <= maxBoundBytes) return undefined;
  return { key: key.subarray(0, maxBoundBytes), end: shortEndFrom(end ?? key) };
}

/** The first short end that is not before the bound. */
function shortEndFrom(bound: Uint8Array): Uint8Array {
  if (bound.length <= maxBoundBytes) return bound;
  const last = bound.subarray(0, maxBoundBytes).findLastIndex((byte) => byte < 0xff);
  if (last < 0) return Uint8Array.of(0);
  return Uint8Array.from(bound.subarray(0, last + 1), (byte, index) => (index === last ? byte + 1 : byte));
}
