/**
 * A client that reads all keys page by page. All pages must be as of one revision, even if that revision is compacted
 * meanwhile. The client itself sometimes compacts the store while it reads.
 */
import type { Routine } from "@synod/calls/internal";
import type { readRange } from "@synod/client/internal/routines";
import { StoreError, type PageRequest, type RangePage } from "@synod/store/internal";
import { allKeys } from "../../check/recorded-store.ts";
import { showRecord } from "../../check/store-answers.ts";
import { StoreCaller, type StoreCallerOptions } from "./store-caller.ts";

/** The records of a page. Real pages are much larger. */
const pageRecords = 1;
/** The probability that the store is compacted before a page. */
const compactionChance = 0.05;
/** How many revisions before the present one a compaction keeps. */
const keptRevisions: readonly number[] = [0, 0, 5, 20];

export interface RangeCallerOptions extends StoreCallerOptions {
  readonly readRange: typeof readRange;
}

export class RangeCaller extends StoreCaller {
  readonly #readRange: typeof readRange;

  constructor(options: RangeCallerOptions) {
    super(options);
    this.#readRange = options.readRange;
  }

  get waitsFor(): string {
    return `${this.name} waits for all keys`;
  }

  protected override *use(): Routine<void> {
    yield* this.#read();
    yield* this.mayLeave();
  }

  protected override *useLast(): Routine<void> {
    yield* this.calls.begin();
    yield* this.#read();
  }

  *#read(): Routine<void> {
    const { store, report, reached } = this.options;
    const { known } = store;
    let pages = 0;
    const { revision, records } = yield* this.#readRange(allKeys, (request) => {
      pages += 1;
      return this.#page(request);
    });
    store.tells(revision);
    reached("ranges-read");
    if (revision < known)
      report("ranges", `${this.name} reads revision ${revision}, and a client knew ${known} before`);
    const [found, expected] = [records, store.range(allKeys, revision).records].map((each) => each.map(showRecord));
    if (found?.join() !== expected?.join()) {
      report(
        "ranges",
        `${this.name} reads at revision ${revision} in ${pages} pages: ${found?.join()}; there was ${expected?.join()}`,
      );
    }
  }

  *#page(request: PageRequest): Routine<RangePage> {
    const { randomness } = this.surroundings;
    if (!this.isFinishing && randomness.chance(compactionChance)) {
      const revision = yield* this.calls.revision();
      yield* this.calls.compact(Math.max(1, revision - randomness.pick(keptRevisions)));
    }
    try {
      const page = yield* this.calls.page({ ...request, limit: pageRecords });
      return { ...page, more: false, endsEarly: page.more };
    } catch (failure) {
      if (!(failure instanceof StoreError)) throw failure;
      const { store, report, reached } = this.options;
      const { revision = store.revision } = request;
      if (failure.reason === "compacted" && revision < store.compacted) reached("ranges-compacted");
      else report("ranges", `${this.name} is refused a page of revision ${revision}: ${failure.reason}`);
      throw failure;
    }
  }
}
