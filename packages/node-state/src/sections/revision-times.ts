/**
 * The times of the store's revisions. Within a second after a write, the leader's replica proposes a mark: its clock, and the
 * revision that it has applied. So a put does no work for it, and an idle cluster makes no marks.
 */
import { requireWhole } from "@synod/machines/internal";

/** All revisions up to this one were written before this time, in milliseconds since 1970 on the leader's clock. */
export interface TimeMark {
  readonly revision: number;
  readonly atMs: number;
}

interface Times {
  /** Ordered by revision. The times are as the leaders gave them, so they may go back. */
  marks: TimeMark[];
}

/** With more marks, old ones are thinned out. */
export const maxMarks = 10_000;
/** The last time that a `Date` can have. */
const maxTimeMs = 8.64e15;

export const revisionTimes = {
  name: "synod/revision-times",
  initial: (): Times => ({ marks: [] }),
  commands: {
    mark(state: Times, { revision, atMs, compacted }: TimeMark & { readonly compacted: number }): void {
      requireWhole("revision", revision, 1, Number.MAX_SAFE_INTEGER);
      requireWhole("atMs", atMs, 0, maxTimeMs);
      const { marks } = state;
      // The mark may have been proposed twice, or by a replica that was behind.
      if (revision <= (marks.at(-1)?.revision ?? 0)) return;
      marks.push({ revision, atMs });
      // One mark before the history stays, because only the revisions after the first mark have a known time.
      while ((marks[1]?.revision ?? Infinity) < compacted) marks.shift();
      if (marks.length > maxMarks) state.marks = thinned(marks.map((mark) => ({ ...mark })));
    },
  },
  queries: { marks: (state: Times): readonly TimeMark[] => state.marks },
};

/** Removes a quarter of the marks or more. The gaps that this leaves are in proportion to their age. */
function thinned(marks: TimeMark[]): TimeMark[] {
  const nowMs = marks.at(-1)?.atMs ?? 0;
  for (let share = 2 ** -13; ; share *= 2) {
    const kept: TimeMark[] = [];
    for (const [index, mark] of marks.entries()) {
      const before = kept.at(-1);
      const after = marks[index + 1];
      const mayGo = before && after && Math.abs(after.atMs - before.atMs) <= share * (1 + Math.abs(nowMs - after.atMs));
      if (mayGo !== true) kept.push(mark);
    }
    if (kept.length <= 0.75 * maxMarks) return kept;
  }
}

/**
 * The mark whose revision is the state as of a time: it contains no write that began later. Undefined if the marks begin later.
 *
 * A leader's clock may be behind that of the leader before, so the search ends at the first mark after the time. Marks after
 * `nowMs` do not end it, or one clock that was years ahead would hide all later marks.
 */
export function markAsOf(marks: readonly TimeMark[], atMs: number, nowMs: number): TimeMark | undefined {
  let found: TimeMark | undefined;
  for (const mark of marks) {
    if (mark.atMs <= atMs) found = mark;
    else if (mark.atMs <= nowMs) break;
  }
  return found;
}

/** The first mark that contains a revision; undefined if the revision has none yet. */
export function markOf(marks: readonly TimeMark[], revision: number): TimeMark | undefined {
  let low = 0;
  let high = marks.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((marks[middle]?.revision ?? Infinity) < revision) low = middle + 1;
    else high = middle;
  }
  return marks[low];
}
