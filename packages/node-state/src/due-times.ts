/** Decides when the leader writes its time to the log although no command needs it: for the deadlines of keys. */
import type { DueCommand } from "@synod/replica/internal";
import type { KeyValueMachine } from "@synod/store";
import { writeTime, type TimeSource } from "./log-time.ts";

/** If the time in the log is further ahead of the clock, it goes on in steps. */
const maxAheadMs = 60_000;
/** The length of such a step. */
const stepMs = 1000;

export class DueTimes {
  readonly #source: TimeSource;
  readonly #clocksDiffer: (message: string) => void;
  /** Whether the time in the log was far ahead of this node's clock at the last look. */
  #isAhead = false;

  constructor(source: TimeSource, clocksDiffer: (message: string) => void) {
    this.#source = source;
    this.#clocksDiffer = clocksDiffer;
  }

  /** @param logMs the time in the log */
  *due(deadlines: KeyValueMachine["deadlines"], logMs: number): Generator<DueCommand, undefined> {
    const source = this.#source;
    const clockMs = source.wallClock();
    // Many keys take several commands, so the name changes with their number.
    if (deadlines !== undefined && deadlines.firstMs <= Math.max(logMs, clockMs)) {
      const name = `deadline ${deadlines.firstMs} of ${deadlines.count} keys`;
      yield { name, afterMs: 0, write: (command) => writeTime(command, source) };
    }
    // After a leader's clock was far ahead, deadlines would stand still until the true time has caught up. So the time goes on
    // in steps. These are slower than a clock, so that the two meet again.
    this.#compare(logMs - clockMs);
    if (!this.#isAhead || deadlines === undefined) return undefined;
    const step = { wallClock: () => logMs + stepMs };
    yield { name: `step after ${logMs}`, afterMs: stepMs, write: (command) => writeTime(command, step) };
    return undefined;
  }

  #compare(aheadMs: number): void {
    const wasAhead = this.#isAhead;
    this.#isAhead = aheadMs > (wasAhead ? stepMs : maxAheadMs);
    if (wasAhead || !this.#isAhead) return;
    this.#clocksDiffer(
      `the time in the log is ${Math.round(aheadMs / 1000)} seconds ahead of this node's clock, so keys may expire late: check the clocks of all nodes`,
    );
  }
}
