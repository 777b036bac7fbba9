import type { Revisions } from "../revisions/revisions.ts";
import { deadlineMs } from "../leases/deadlines.ts";
import { inKeyOrder } from "./key-order.ts";

/** One command deletes at most this many keys, so that other calls go on. */
const maxExpired = 10_000;
/** Keys that are overdue for this long all go at once. After an outage, no call may find one of them. */
const maxLateMs = 10_000;

/** Deletes the keys whose deadline has come, in one revision. If there are many, the next call continues. */
export function expireKeys(revisions: Revisions, nowMs: number): void {
  const { leases, state } = revisions;
  const ended: number[] = [];
  for (const id of leases.deadlines.ids()) {
    const entries = leases.waiting.get(id);
    const room = deadlineMs(id) + maxLateMs <= nowMs ? Infinity : maxExpired;
    if (entries === undefined || deadlineMs(id) > nowMs || ended.length >= room) break;
    // Entries have other numbers on each replica, so the keys decide which ones go first.
    for (const entry of ended.length + entries.size <= room ? entries : inKeyOrder(state, entries))
      if (ended.push(entry) === room) break;
  }
  const { entries } = state;
  revisions.deleteAll(ended.sort((one, other) => entries.versions.byKey(entries.place(one), entries.place(other))));
  revisions.commit();
}
