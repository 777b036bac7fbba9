/**
 * A client that receives every change of a range of keys. If its process ends, the next one continues where it stopped.
 */
import { nextOf, type Routine } from "@synod/calls/internal";
import type { tellChanges } from "@synod/client/internal/routines";
import { StoreError, type KeyRange } from "@synod/store";
import { ChangesChecker } from "../../check/changes.ts";
import { allKeys } from "../../check/recorded-store.ts";
import { StoreCaller, type StoreCallerOptions } from "./store-caller.ts";

/** Everything, or the keys that clients with leases write. */
const ranges: readonly KeyRange[] = [allKeys, { key: Uint8Array.from([115]), end: Uint8Array.from([116]) }];

export interface ChangesCallerOptions extends StoreCallerOptions {
  readonly tellChanges: typeof tellChanges;
}

export class ChangesCaller extends StoreCaller {
  readonly #tellChanges: typeof tellChanges;
  readonly #range: KeyRange;
  /** The longest pause after a change, in milliseconds. */
  readonly #mostIdle: number;
  readonly #checker: ChangesChecker;

  constructor(options: ChangesCallerOptions) {
    super(options);
    this.#tellChanges = options.tellChanges;
    const { randomness } = options.surroundings;
    this.#range = randomness.pick(ranges);
    this.#mostIdle = randomness.pick([0, 50, 300]);
    this.#checker = new ChangesChecker(options.store, options.report, this.name, this.#range);
  }

  get waitsFor(): string {
    return `${this.name} is not told all changes`;
  }

  protected override use(): Routine<void> {
    return this.#watch(() => this.isFinishing);
  }

  protected override useLast(): Routine<void> {
    return this.#watch(() => this.#checker.knowsAll);
  }

  *#watch(isOver: () => boolean): Routine<void> {
    const { calls, process } = this;
    if (this.#checker.next === 0) this.#checker.begins((yield* calls.revision()) + 1);
    const watching = this.#tellChanges(
      { ...this.#range, from: this.#checker.next, previous: true, progressMs: 300 },
      {
        session: this.surroundings.throughNode ?? process.session,
        now: process.time.now,
        revision: () => calls.revision(),
      },
      new AbortController().signal,
    );
    while (!isOver()) {
      const told = yield* this.#next(watching);
      if (told === undefined) return;
      this.#checker.hears(told);
      this.options.reached(told.changes.length === 0 ? "watch-progress" : "changes-complete");
      yield* this.mayLeave();
      if (!this.isFinishing) yield* this.pause(this.surroundings.randomness.integer(0, this.#mostIdle));
    }
  }

  /** Undefined when the next changes are compacted. */
  *#next(watching: ReturnType<typeof tellChanges>): Routine<Parameters<ChangesChecker["hears"]>[0] | undefined> {
    try {
      return yield* nextOf(watching);
    } catch (failure) {
      if (!(failure instanceof StoreError && failure.reason === "compacted")) throw failure;
      this.options.reached("changes-compacted");
      this.#checker.skipsTo(failure.revision);
      return undefined;
    }
  }
}
