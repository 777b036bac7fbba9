/** Filters and sorts the versions of a range. Each waiter of a lock has its whole queue examined, so little is done for each key. */
import type { PageRequest } from "../format/transactions.ts";
import { newStamp, type Stamp } from "../memory/versions.ts";
import type { RangeVersions } from "./range-versions.ts";
import type { Revisions } from "./revisions.ts";

type Order = NonNullable<PageRequest["order"]>;

/** Whether a page may take as long as the whole range. */
export function examinesAll(request: PageRequest): boolean {
  return isFiltered(request) || isSorted(request);
}

export function isFiltered(request: PageRequest): boolean {
  return Boolean(
    request.minModRevision || request.maxModRevision || request.minCreateRevision || request.maxCreateRevision,
  );
}

/** Whether the order differs from that of the store's index. */
function isSorted({ order }: PageRequest): boolean {
  return order !== undefined && (order.by !== "key" || order.descending === true);
}

/** The places of the requested versions, in the requested order. */
export function inOrder(request: PageRequest, range: RangeVersions, revisions: Revisions): Iterable<number> {
  const { order } = request;
  if (order !== undefined && order.by !== "key") return sorted(request, order, range.allPlaces(), revisions);
  const places = isSorted(request) ? range.allPlaces().reverse() : range.places();
  return isFiltered(request) ? filtered(request, places, revisions) : places;
}

function* filtered(request: PageRequest, places: Iterable<number>, revisions: Revisions): Generator<number, void> {
  const stamp = newStamp();
  for (const place of places) {
    revisions.readStamp(place, stamp);
    if (passesFilters(request, stamp)) yield place;
  }
}

/** Equal versions stay in the order of their keys. @param places is overwritten */
function sorted(request: PageRequest, { by, descending }: Order, places: Uint32Array, revisions: Revisions): number[] {
  const { limit = 0, skip = 0 } = request;
  const stamp = newStamp();
  const ranks = new Float64Array(places.length);
  let length = 0;
  for (let at = 0; at < places.length; at++) {
    const place = places[at] ?? 0;
    revisions.readStamp(place, stamp);
    if (!passesFilters(request, stamp)) continue;
    places[length] = place;
    ranks[length++] = rankOf(by, stamp);
  }
  const { byValue } = revisions.state.entries.versions;
  const compare = (one: number, other: number): number => {
    const difference =
      by === "value" ? byValue(places[one] ?? 0, places[other] ?? 0) : (ranks[one] ?? 0) - (ranks[other] ?? 0);
    return (descending === true ? -difference : difference) || one - other;
  };
  // One more than the limit shows whether the range has more.
  return lowest(length, limit > 0 ? skip + limit + 1 : Infinity, compare).map((at) => places[at] ?? 0);
}

/** The `count` lowest of the indexes below `length`, in order. The others are not sorted. */
function lowest(length: number, count: number, compare: (one: number, other: number) => number): readonly number[] {
  // Keys are often created in their order. From the lower end, most of them then take a single comparison.
  const isBackwards = length > 1 && compare(0, length - 1) > 0;
  let kept: number[] = [];
  let bound: number | undefined;
  for (let step = 0; step < length; step++) {
    const at = isBackwards ? length - 1 - step : step;
    if ((bound !== undefined && compare(at, bound) > 0) || kept.push(at) < 2 * count) continue;
    kept = kept.sort(compare).slice(0, count);
    bound = kept.at(-1);
  }
  return kept.sort(compare).slice(0, count);
}

function passesFilters(request: PageRequest, { modified, created }: Stamp): boolean {
  return (
    modified >= (request.minModRevision ?? 0) &&
    modified <= (request.maxModRevision || modified) &&
    created >= (request.minCreateRevision ?? 0) &&
    created <= (request.maxCreateRevision || created)
  );
}

function rankOf(by: Order["by"], stamp: Stamp): number {
  if (by === "version") return stamp.version;
  return by === "createRevision" ? stamp.created : stamp.modified;
}
