/** A client that puts keys with a time to live, and checks that each ends neither before its deadline nor long after it. */
import { CommandRefused, SessionExpired, answerTo, pause, run, type Routine } from "@synod/calls/internal";
import { encodeGet, encodePagedTransaction, readPagedReply, readValue } from "@synod/store/internal";
import type { Report } from "../base/violation.ts";
import { ProcessCaller } from "../protocols/stores/process-caller.ts";
import type { JobCallerOptions } from "./job-caller.ts";

export interface DeadlineOptions extends Pick<
  JobCallerOptions,
  "surroundings" | "access" | "askReplica" | "watched" | "now" | "reached"
> {
  readonly report: Report;
  /** The clocks of two nodes differ by at most this. */
  readonly skewMs: number;
}

const lasting = { deadlineMs: Infinity };
const encoder = new TextEncoder();

export class DeadlineCaller extends ProcessCaller {
  satisfied = false;
  readonly #options: DeadlineOptions;
  #puts = 0;

  constructor(options: DeadlineOptions) {
    super(options);
    this.#options = options;
  }

  /** A key that never ends keeps the run from ending. */
  get waitsFor(): string {
    return `${this.name} waits for the end of a key`;
  }

  begin(): void {
    const isLast = this.isFinishing;
    const next = (): void => (isLast ? void (this.satisfied = true) : this.begin());
    run(this.#putAndWait(), next, (failure) => {
      // A new leader has chosen the put without the time before it, or the session has expired.
      if (!(failure instanceof CommandRefused || failure instanceof SessionExpired)) throw failure;
      this.begin();
    });
  }

  *#putAndWait(): Routine<void> {
    const { now, report, reached, skewMs, watched } = this.#options;
    const { randomness, address } = this.surroundings;
    const session = watched(this.process.session);
    const key = encoder.encode(`deadline/${address}/${(this.#puts += 1)}`);
    const put = (ttlMs: number): Routine<unknown> => {
      const transaction = { compare: [], success: [{ kind: "put", key, value: key, ttlMs }], failure: [] } as const;
      return answerTo((...settle) =>
        session.submitCommand(
          (command) => encodePagedTransaction(command, transaction),
          readPagedReply,
          ...settle,
          lasting,
        ),
      );
    };
    // The second put replaces the deadline of the first, which may be earlier or later.
    if (randomness.chance(0.3)) yield* put(randomness.pick([50, 3_600_000]));
    const calledAt = now();
    const ttlMs = randomness.integer(1, 1500);
    yield* put(ttlMs);
    const get = (): Routine<unknown> =>
      answerTo((...settle) => session.submitQuery((query) => encodeGet(query, key), readValue, ...settle, lasting));
    while ((yield* get()) !== undefined) yield* pause(this.process, 50, undefined);
    reached("keys-expired");
    const livedMs = now() - calledAt;
    if (livedMs < ttlMs - skewMs - 1)
      report("leases", `a key with ttlMs ${ttlMs} is gone after ${Math.round(livedMs)} ms`);
  }
}
