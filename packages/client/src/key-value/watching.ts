/**
 * A watch: reports the keys with a prefix and their values, and then each change. It is a view of `changes` that begins
 * with a list. If the next changes are compacted, it lists the keys again, and finds out by itself which are gone.
 */
import { lasting, showValue, answerTo, nextOf, Cancelled, ChangesMissed, Closed } from "@synod/calls/internal";
import type { Routine, RoutineStream } from "@synod/calls/internal";
import { limits } from "@synod/protocol";
import { StoreError, type KeyRange } from "@synod/store";
import { encodeRange, readRangePage, type PageRequest, type RangePage, behindAll } from "@synod/store/internal";
import { byteString } from "@synod/wire/internal";
import { encodeKey } from "../base/texts.ts";
import type { Session } from "../session/session.ts";
import { tellChanges } from "./changes.ts";
import type { Told, WatchOptions } from "./watch-types.ts";
import { tellPages } from "./whole-range.ts";

export type { Change, Told, WatchOptions } from "./watch-types.ts";

type Asked = Pick<Session, "submitQuery">;
type Written = Omit<Told, "revision"> & { readonly modRevision: number };

export function* watch(session: Asked, prefix: string | Uint8Array, options: WatchOptions = {}): RoutineStream<Told> {
  const { from, signal } = options;
  if (from !== undefined && !(Number.isSafeInteger(from) && from >= 0)) {
    throw new RangeError(`from: expected the revision of a change, got ${showValue(from)}`);
  }
  const watching = new Watching(session, encodeKey(prefix), signal ?? new AbortController().signal);
  try {
    yield* from === undefined ? watching.withValues() : watching.from(from);
  } catch (failure) {
    if (!(failure instanceof Closed) && !(failure instanceof Cancelled && signal?.aborted === true)) throw failure;
  }
}

class Watching {
  readonly #session: Asked;
  readonly #prefix: string;
  /** For a long prefix it has more keys, because two long bounds would not fit into a query. */
  readonly #range: KeyRange;
  readonly #signal: AbortSignal;
  /** The first revision that was not reported completely. */
  #next = 0;
  /**
   * The existing keys, as byte strings, and the revisions of their reported values. A watch that began at a revision does not
   * know all of them.
   */
  #known: Map<string, number> | undefined;

  constructor(session: Asked, prefix: Uint8Array, signal: AbortSignal) {
    this.#session = session;
    this.#prefix = byteString(prefix);
    this.#range = { key: prefix, end: behindAll(prefix.subarray(0, limits.keyBytes)) ?? Uint8Array.of(0) };
    this.#signal = signal;
  }

  *withValues(): RoutineStream<Told> {
    for (;;) {
      try {
        yield* this.#list();
        return yield* this.#changes();
      } catch (failure) {
        if (!isCompacted(failure)) throw failure;
      }
    }
  }

  *from(from: number): RoutineStream<Told> {
    const { revision } = yield* this.#page({ key: this.#range.key, countOnly: true });
    // Such a revision belongs to another store, for example one from before a restore. Writes up to it would be missed.
    if (from > revision + 1) throw new ChangesMissed({ from, reached: revision + 1 });
    this.#next = Math.max(1, from);
    try {
      yield* this.#changes();
    } catch (failure) {
      throw isCompacted(failure) ? new ChangesMissed({ from: Math.max(from, this.#next) }) : failure;
    }
  }

  /**
   * Reports the values, and which earlier keys are gone. Only the last report has a revision after the list. Before that one,
   * values that were reported already are left out: a slow reader would otherwise get the first page again and again.
   */
  *#list(): RoutineStream<Told> {
    const known = (this.#known ??= new Map<string, number>());
    const gone = new Set(known.keys());
    const revision = this.#next;
    let last: Written | undefined;
    let next = revision;
    const pages = tellPages(this.#range, (request) => this.#page(request));
    for (let page = yield* nextOf(pages); page !== undefined; page = yield* nextOf(pages)) {
      next = page.revision + 1;
      for (const record of page.records) {
        if (!this.#isWatched(record.key)) continue;
        gone.delete(byteString(record.key));
        if (this.#isNew(last)) yield this.#told(last, revision);
        last = record;
      }
    }
    for (const name of gone) {
      if (this.#isNew(last)) yield this.#told(last, revision);
      last = {
        key: Uint8Array.from(name, (character) => character.charCodeAt(0)),
        value: undefined,
        modRevision: next,
      };
    }
    this.#next = next;
    if (last !== undefined) yield this.#told(last, next);
  }

  *#changes(): RoutineStream<Told> {
    const parts = { session: this.#session, now: () => 0, revision: () => answerTo<number>((resolve) => resolve(0)) };
    const all = tellChanges({ ...this.#range, from: this.#next }, parts, this.#signal);
    for (let each = yield* nextOf(all); each !== undefined; each = yield* nextOf(all)) {
      const { revision, changes } = each;
      for (const { kind, record } of changes) {
        if (!this.#isWatched(record.key)) continue;
        yield this.#told(kind === "put" ? record : { ...record, value: undefined }, revision);
      }
      this.#next = revision + 1;
    }
  }

  #isWatched(key: Uint8Array): boolean {
    return this.#prefix.length <= limits.keyBytes || byteString(key).startsWith(this.#prefix);
  }

  #isNew(written: Written | undefined): written is Written {
    return written !== undefined && this.#known?.get(byteString(written.key)) !== written.modRevision;
  }

  #told({ key, value, modRevision }: Written, revision: number): Told {
    if (value === undefined) this.#known?.delete(byteString(key));
    else this.#known?.set(byteString(key), modRevision);
    return { key, value, revision };
  }

  #page(request: PageRequest): Routine<RangePage> {
    const options = lasting(this.#signal);
    return answerTo((resolve, reject) =>
      this.#session.submitQuery((query) => encodeRange(query, request), readRangePage, resolve, reject, options),
    );
  }
}

function isCompacted(failure: unknown): boolean {
  return failure instanceof StoreError && failure.reason === "compacted";
}
