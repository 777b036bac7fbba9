/** A client that uses the store with revisions again and again. Its process may end at any time. */
import { answerTo, run, type Routine } from "@synod/calls/internal";
import type { Report } from "../../base/violation.ts";
import type { RecordedStore } from "../../check/recorded-store.ts";
import type { ClientProcess } from "./client-process.ts";
import { ProcessCaller, type ProcessCallerOptions } from "./process-caller.ts";
import { isExpected, type StoreCalls } from "./store-calls.ts";

export interface StoreCallerOptions extends ProcessCallerOptions {
  readonly store: RecordedStore;
  readonly longValues: boolean;
  readonly newCalls: (process: ClientProcess) => StoreCalls;
  readonly report: Report;
  readonly reached: (name: string) => void;
}

/** The longest pause between two uses, in milliseconds. */
const mostIdle = 200;

export abstract class StoreCaller extends ProcessCaller {
  satisfied = false;
  protected readonly options: StoreCallerOptions;
  protected calls: StoreCalls;

  constructor(options: StoreCallerOptions) {
    super(options);
    this.options = options;
    this.calls = options.newCalls(this.process);
  }

  abstract override get waitsFor(): string;

  /** Uses the store for a while. */
  protected abstract use(): Routine<void>;
  /** Uses it once more after the faults. Then the client is satisfied. */
  protected abstract useLast(): Routine<void>;

  begin(): void {
    this.after(this.surroundings.randomness.integer(0, mostIdle), () => {
      const isLast = this.isFinishing;
      run(
        isLast ? this.useLast() : this.#usual(),
        () => {
          this.satisfied = isLast;
          if (!isLast) this.begin();
        },
        (failure) => {
          if (!isExpected(failure)) throw failure;
          this.options.reached("store-calls-failed");
          this.begin();
        },
      );
    });
  }

  *#usual(): Routine<void> {
    yield* this.calls.begin();
    yield* this.use();
  }

  protected pause(milliseconds: number): Routine<void> {
    return answerTo((resolve) => this.after(milliseconds, () => resolve()));
  }

  /** Sometimes ends the process and begins with a new one. Then the routine that has called this never continues. */
  protected *mayLeave(): Routine<void> {
    const { randomness, manners, struck } = this.surroundings;
    if (this.isFinishing || !randomness.chance(manners.departure)) return;
    struck("departure");
    this.startAnew();
    this.calls = this.options.newCalls(this.process);
    this.begin();
    yield* answerTo<void>(() => undefined);
  }
}
