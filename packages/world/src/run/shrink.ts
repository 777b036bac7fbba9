/**
 * Reduces a run that breaks a rule to the fewest faults and clients with which the same checker still finds a
 * violation. These make the cause easier to see.
 */
import type { RunOptions } from "./options.ts";
import type { Run } from "./run.ts";

export interface ShrinkLimits {
  /** The largest number of runs; 400 by default. */
  readonly runs?: number;
}

/** The smallest run that was found. */
export interface Shrunk {
  /** The options that repeat this run. */
  readonly options: RunOptions;
  readonly run: Run;
  /** The number of runs that were needed. */
  readonly runs: number;
}

/** The same options have resulted in two different runs, so the run can neither be reduced nor repeated. */
export class UnrepeatableRun extends Error {
  override readonly name = "UnrepeatableRun";

  constructor(seed: number) {
    super(
      `seed ${seed}: this run cannot be repeated, because the state machine or the workload is not deterministic; it must not use a clock, ` +
        "Math.random or data from an earlier run",
    );
  }
}

/**
 * First reduces the faults with delta debugging (Zeller and Hildebrandt, *Simplifying and Isolating Failure-Inducing
 * Input*, §3.2), then the clients, and then the faults again. The same options always result in the same smallest run.
 *
 * @param execute runs the options, like `simulate`
 * @throws RangeError when the run breaks no rule; UnrepeatableRun when the same options result in different runs
 */
export function shrink(execute: (options: RunOptions) => Run, options: RunOptions, limits: ShrinkLimits = {}): Shrunk {
  const trials = shrinking(options, limits);
  let next = trials.next();
  while (next.done !== true) next = trials.next(execute(next.value));
  return next.value;
}

/** Code that yields the options of each run that it needs, so that its caller decides how they run. */
type Trials<Result> = Generator<RunOptions, Result, Run>;

/** `shrink`, for runs that may be async. */
export function* shrinking(options: RunOptions, limits: ShrinkLimits = {}): Trials<Shrunk> {
  const run = yield options;
  const again = yield options;
  // A run may end before a difference has left a node. Then only the message shows the difference.
  const isSame = again.hash === run.hash && again.violation?.message === run.violation?.message;
  if (!isSame) throw new UnrepeatableRun(options.seed);
  if (run.violation === undefined) throw new RangeError(`seed ${options.seed}: expected a run that breaks a rule`);
  const shrinker = new Shrinker(options, run, limits.runs ?? 400);
  yield* shrinker.dropFaults();
  if (yield* shrinker.dropClients()) yield* shrinker.dropFaults();
  return shrinker.smallest;
}

class Shrinker {
  readonly #checker: string | undefined;
  readonly #mostRuns: number;
  #options: RunOptions;
  #run: Run;
  #runs = 2;

  constructor(options: RunOptions, run: Run, mostRuns: number) {
    this.#options = options;
    this.#run = run;
    this.#checker = run.violation?.checker;
    this.#mostRuns = mostRuns;
  }

  get smallest(): Shrunk {
    return { options: this.#options, run: this.#run, runs: this.#runs };
  }

  *dropFaults(): Trials<void> {
    const end = this.#run.violation?.at ?? Infinity;
    // A fault that begins after the end of the run has no effect, except for a permanent one, which matters from the
    // beginning.
    const candidates = this.#run.schedule.filter(({ at, lasting }) => at <= end || lasting === true);
    let kept: readonly number[] = candidates.map(({ index }) => index);
    if (!(yield* this.#keeps({ only: kept })) || (yield* this.#keeps({ only: [] }))) return;
    for (let parts = 2; kept.length >= 2;) {
      const pieces = split(kept, parts);
      const piece = yield* this.#firstKept(pieces);
      // With only two parts, each is the rest of the other, so they were already tried.
      const rests = parts > 2 ? pieces.map((each) => kept.filter((index) => !each.includes(index))) : [];
      const rest: readonly number[] | undefined = piece ?? (yield* this.#firstKept(rests));
      if (piece !== undefined) parts = 2;
      else if (rest !== undefined) parts = Math.max(2, parts - 1);
      else if (parts >= kept.length) return;
      else parts = Math.min(kept.length, parts * 2);
      kept = rest ?? kept;
    }
  }

  /** Returns whether fewer clients are enough. */
  *dropClients(): Trials<boolean> {
    for (let clients = 1; clients < this.#run.clients; clients++) if (yield* this.#keeps({ clients })) return true;
    return false;
  }

  *#firstKept(choices: readonly (readonly number[])[]): Trials<readonly number[] | undefined> {
    for (const only of choices) if (yield* this.#keeps({ only })) return only;
    return undefined;
  }

  /** Keeps a change if the same checker still finds a violation. */
  *#keeps(change: Partial<RunOptions>): Trials<boolean> {
    if (this.#runs >= this.#mostRuns) return false;
    this.#runs += 1;
    const options = { ...this.#options, ...change };
    const run = yield options;
    if (run.violation?.checker !== this.#checker) return false;
    this.#options = options;
    this.#run = run;
    return true;
  }
}

/** Divides the indices into this many parts of nearly equal size. */
function split(indexes: readonly number[], parts: number): readonly (readonly number[])[] {
  return Array.from({ length: parts }, (_, part) =>
    indexes.slice(Math.floor((part * indexes.length) / parts), Math.floor(((part + 1) * indexes.length) / parts)),
  );
}
