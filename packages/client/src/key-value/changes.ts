/**
 * A watch that reports every change once, in order and without a gap.
 *
 * It continues from a position among the changes that is the same on all replicas. So any replica can continue where
 * the last answer ended, whatever has happened to the others. Changes that the reader has not requested yet wait in the
 * store, not here. Each answer holds the next changes for a while, so a compaction does not end a watch that keeps up.
 */
import { lasting, showValue, Cancelled, Closed, leavable, answerTo, eachAs } from "@synod/calls/internal";
import type { Known, Routine, RoutineStream } from "@synod/calls/internal";
import { readHistory, StoreError, type HistoryPage, type KeyRange, type RevisionChanges } from "@synod/store";
import { encodeHistory, type ChangePlace, type KeyChange } from "@synod/store/internal";
import { withJson } from "../base/json.ts";
import type { Session } from "../session/session.ts";
import { keysOptions, type WithKeys } from "./requests.ts";

export interface ChangesOptions extends KeyRange {
  /** The first revision to report, which must not be compacted; by default, the next change. */
  readonly from?: number | undefined;
  /** Includes the previous version of each changed key. */
  readonly previous?: boolean | undefined;
  /** Reports only changes of this kind. */
  readonly only?: "put" | "delete" | undefined;
  /** Ends the watch when it fires. */
  readonly signal?: AbortSignal | undefined;
  /**
   * After this many milliseconds without a change, the watch reports the present revision without changes, about a
   * second late at most.
   */
  readonly progressMs?: number | undefined;
}

export const changesOptions: Known<WithKeys<ChangesOptions>> = {
  ...keysOptions,
  from: true,
  previous: true,
  only: true,
  signal: true,
  progressMs: true,
};

export interface ChangesParts {
  readonly session: Pick<Session, "submitQuery">;
  readonly now: () => number;
  /** Returns the revision of the store, once it has revisions. */
  readonly revision: (signal: AbortSignal) => Routine<number>;
}

/** Reports the changes without promises. Ends when the signal fires. */
export function tellChanges(
  options: ChangesOptions,
  parts: ChangesParts,
  signal: AbortSignal,
): RoutineStream<RevisionChanges> {
  return new Changes(options, parts).tell(signal);
}

type Asked = readonly [page: HistoryPage, isUrgent: boolean];

export class Changes implements AsyncIterable<RevisionChanges, undefined> {
  readonly #parts: ChangesParts;
  readonly #options: ChangesOptions;
  #wantsProgress = false;
  /** Whether progress was requested after the last query for it was sent. Its answer may lack a write from before that request. */
  #isRequestedAgain = false;
  /** Sends a query that is answered at once, even without a change. */
  #nudge: (() => void) | undefined;

  constructor(options: ChangesOptions, parts: ChangesParts) {
    const { from = 0, only, previous, progressMs } = options;
    if (previous && previous !== true)
      throw new TypeError(`previous: expected true or false, got ${showValue(previous)}`);
    if (Number.isNaN(progressMs)) throw new RangeError("progressMs: expected a number, got NaN");
    if (only && !["put", "delete"].includes(only)) throw new RangeError(`only: expected put or delete, got ${only}`);
    if (!(Number.isSafeInteger(from) && from >= 0))
      throw new RangeError(`from: expected a revision, got ${showValue(from)}`);
    this.#options = options;
    this.#parts = parts;
  }

  /**
   * Requests a progress report: a revision without changes, as soon as all changes up to the store's present revision
   * are reported.
   */
  requestProgress(): void {
    this.#wantsProgress = this.#isRequestedAgain = true;
    this.#nudge?.();
  }

  [Symbol.asyncIterator](): AsyncGenerator<RevisionChanges, undefined, void> {
    return leavable((signal) => eachAs(this.tell(signal), changesWithJson, signal), this.#options.signal);
  }

  *tell(signal: AbortSignal): RoutineStream<RevisionChanges> {
    const { from = 0, progressMs = Infinity } = this.#options;
    const { revision: currentRevision, now } = this.#parts;
    try {
      const revision = yield* currentRevision(signal);
      const start = from === 0 ? revision + 1 : from;
      let place: ChangePlace = { slot: start, index: 0 };
      /** The last revision, with the changes of it that have arrived so far. */
      let last: { readonly revision: number; readonly changes: KeyChange[] } | undefined;
      let toldAt = now();
      /** The next answer may come from a replica that is further behind. */
      let highest = 0;
      for (let isContinued = false; ; isContinued = true) {
        const [page, isUrgent]: Asked = yield* this.#ask(place, isContinued, signal);
        for (const { revision: changed, kind, record, previous } of page.changes) {
          if (last !== undefined && last.revision !== changed) yield last;
          if (last?.revision !== changed) last = { revision: changed, changes: [] };
          highest = changed;
          last.changes.push(previous === undefined ? { kind, record } : { kind, record, previous });
        }
        place = page.next;
        if (last !== undefined && (place.slot !== last.revision || place.index === 0)) {
          yield last;
          last = undefined;
          toldAt = now();
        }
        // After the last change: everything up to the store's revision is reported.
        if (!isComplete(page) || !(isUrgent || (page.changes.length === 0 && now() - toldAt >= progressMs))) continue;
        if (isUrgent) this.#wantsProgress = this.#isRequestedAgain;
        toldAt = now();
        highest = Math.max(highest, page.revision);
        // A reader that resumed after an earlier revision would get changes twice. Only a linearizable read may report one.
        if (isUrgent || highest + 1 >= start) yield { revision: highest, changes: [] };
        else this.#wantsProgress = true;
      }
    } catch (failure) {
      if (!(failure instanceof Closed) && !(failure instanceof Cancelled && signal.aborted)) throw failure;
    }
  }

  /**
   * Returns the next changes, and whether the answer includes every acknowledged write. A query that may wait is answered when
   * there is a change. If progress is requested meanwhile, a second query is answered at once.
   */
  *#ask(place: ChangePlace, isContinued: boolean, signal: AbortSignal): Routine<Asked> {
    const { key, end, previous, only } = this.#options;
    const isUrgent = this.#wantsProgress;
    /** Ends the queries that still wait. */
    const over = new AbortController();
    const cancel = (): void => over.abort(signal.reason);
    let isNudged = false;
    if (signal.aborted) cancel();
    // `AbortSignal.any` would cost more than the whole query.
    signal.addEventListener("abort", cancel);
    try {
      return yield* answerTo((resolve, reject) => {
        const ask = (mayWait: boolean, fail = reject): void => {
          if (!mayWait) this.#isRequestedAgain = false;
          this.#parts.session.submitQuery(
            (query) => encodeHistory(query, { key, end, previous, only, from: place, mayWait, isContinued }),
            readHistory,
            (page) => resolve([page, !mayWait]),
            fail,
            { ...lasting(over.signal), isLongPoll: mayWait },
          );
        };
        ask(!isUrgent);
        if (isUrgent) return;
        this.#nudge = () => {
          this.#nudge = undefined;
          isNudged = true;
          // A compaction does not end the first query, because its replica knows that no change for it was removed.
          const failUnlessCompacted = (failure: unknown): void => {
            if (!(failure instanceof StoreError && failure.reason === "compacted")) reject(failure);
          };
          try {
            ask(false, failUnlessCompacted);
          } catch (failure) {
            reject(failure);
          }
        };
      });
    } finally {
      this.#nudge = undefined;
      signal.removeEventListener("abort", cancel);
      if (isNudged) over.abort();
    }
  }
}

/** Whether a page reaches the store's revision. */
function isComplete({ next, revision }: HistoryPage): boolean {
  return next.index === 0 && next.slot > revision;
}

function changesWithJson(revision: RevisionChanges): RevisionChanges {
  for (const { record, previous } of revision.changes) {
    withJson(record);
    if (previous !== undefined) withJson(previous);
  }
  return revision;
}
