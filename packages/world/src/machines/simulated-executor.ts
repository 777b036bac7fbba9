/** The real executor of a node, in the simulator's thread. Its turns take time, it may end during one, and it tells what it has run. */
import { Executor, invocationKind } from "@synod/executor/internal";
import type { ExecutorLink, Abort, Invocation, TablesCopy, Turn, TurnResult } from "@synod/executor/internal";
import type { CommandContext, MachineDefinition, Need } from "@synod/machines/internal";
import { utf8 } from "@synod/replica/internal";
import type { RowSource } from "@synod/rows/internal";
import { crc32c } from "@synod/wire";
import { builtInMachines } from "@synod/workflows/internal";
import { microsecondsPerMillisecond } from "../base/clock.ts";
import type { Randomness } from "../base/randomness.ts";
import { withGlobals } from "./globals.ts";

/** One run of users' code that may change machines. */
export interface CodeRun {
  /** Undefined for the command that makes a dead letter of a timer. */
  readonly invocation: Invocation | undefined;
  code: MachineDefinition | undefined;
  /** What the outermost command got; undefined if none was called. */
  call?: { readonly name: string; readonly input: unknown; readonly now: number };
  /** The random numbers and the values of `Date.now()` that it got, in their order. */
  readonly draws: number[];
  /** What the outermost command has returned or thrown, and a copy of the state that it has left. */
  end?: { readonly answer: unknown; readonly state: unknown } | { readonly error: unknown };
  /** By machine: the tables that it has left, which are undone if it has failed. */
  tables?: ReadonlyMap<string, TablesCopy>;
}

export interface TakenTurn {
  readonly turn: Turn;
  readonly result: TurnResult;
  /** In the order in which they ended. */
  readonly runs: readonly CodeRun[];
}

export interface SimulatedExecutorOptions {
  readonly code: readonly MachineDefinition[];
  readonly randomness: Randomness;
  /** The simulated time in microseconds. */
  readonly now: () => number;
  readonly wallClock: () => number;
  readonly after: (delayMs: number, job: () => void) => void;
  readonly pieceBytes: number;
  /** The store of its node. */
  readonly rows: RowSource;
  /** Copies states and answers for `CodeRun.end`. Without it, they are left out. */
  readonly copy?: ((value: unknown) => unknown) | undefined;
  /** Draws whether the executor ends in this turn, and why. */
  readonly abortOf?: ((runs: readonly CodeRun[]) => Abort | undefined) | undefined;
  /** Called when it is given a turn. The result gets that turn, unless the executor ends. */
  readonly given: () => (turn: TakenTurn) => void;
}

/** The time of a run of users' code. With the longest, a turn has no time for all calls. */
const invocationsMs = [0, 0, 0.1, 4];
/** The most time for each of the two messages of a turn. */
const delaysMs = [0.1, 0.1, 0.1, 2, 2, 20];
/** With the smallest, the cache has one row. */
const cachesBytes = [1, 2000, 1_000_000];
/** Small, so that calls come while an index is being filled. */
const passRows = [1, 3, 1000];
/** These invocations change nothing that a caller can see. */
const unlisted: ReadonlySet<number | undefined> = new Set([invocationKind.query, invocationKind.conversion]);

export class SimulatedExecutor implements ExecutorLink {
  code: readonly Need[];
  readonly #options: SimulatedExecutorOptions;
  readonly #code: readonly MachineDefinition[];
  readonly #invocationMs: number;
  #executor: Executor | undefined;
  /** The runs of the present turn, and its time so far. */
  #runs: CodeRun[] = [];
  #spentMs = 0;
  /** A machine may begin within a command that calls it. */
  readonly #open: CodeRun[] = [];

  constructor(options: SimulatedExecutorOptions) {
    this.#options = options;
    const builtIn = builtInMachines.map(({ definition }) => definition);
    this.#code = [...new Map([...builtIn, ...options.code].map((each) => [each.name, each])).values()];
    this.code = this.#code.map(({ name, version }) => ({ machine: name, version }));
    this.#invocationMs = options.randomness.pick(invocationsMs);
  }

  run(turn: Turn, done: (outcome: TurnResult | Abort) => void): void {
    const { randomness, after, given } = this.#options;
    const took = given();
    const sent = copyOf(turn);
    // The store may change while the turn is on its way.
    after(randomness.next() * randomness.pick(delaysMs), () => this.#take(sent, took, done));
  }

  #take(turn: Turn, took: (turn: TakenTurn) => void, done: (outcome: TurnResult | Abort) => void): void {
    const { randomness, wallClock, after, abortOf } = this.#options;
    const executor = (this.#executor ??= this.#newExecutor());
    this.#runs = [];
    this.#spentMs = 0;
    const globals = { now: () => this.#drawn(Math.floor(wallClock())), random: this.#random };
    const result = withGlobals(globals, () => executor.turn(turn));
    // An executor has no effect but its result. So to drop both is the same as to end it at any point of the turn.
    const abort = abortOf?.(this.#runs);
    if (abort !== undefined) this.#executor = undefined;
    else if (result.fault === undefined) took({ turn, result, runs: this.#runs });
    this.code = result.code;
    after(this.#spentMs + randomness.next() * randomness.pick(delaysMs), () => done(abort ?? result));
  }

  #newExecutor(): Executor {
    const { now, wallClock, pieceBytes, rows, randomness } = this.#options;
    return new Executor(
      builtInMachines,
      this.#code.map((each) => this.#observed(each)),
      {
        wallClock,
        nowMs: () => now() / microsecondsPerMillisecond + this.#spentMs,
        random: this.#random,
        heapBytes: Infinity,
        pieceBytes,
        passRows: randomness.pick(passRows),
        openRows: () => rows,
        cacheBytes: randomness.pick(cachesBytes),
        enter: (...invocation) => this.#enter(invocation),
      },
    );
  }

  readonly #random = (): number => this.#drawn(this.#options.randomness.next());

  #drawn(value: number): number {
    this.#open.at(-1)?.draws.push(value);
    return value;
  }

  #enter(invocation: Invocation): void {
    const [kind, first] = invocation;
    if (kind === invocationKind.none || this.#open.length > 1) {
      const run = this.#open.pop();
      if (run === undefined || unlisted.has(run.invocation?.[0])) return;
      if (this.#options.copy !== undefined && this.#executor !== undefined) run.tables = this.#executor.copyTables();
      this.#runs.push(run);
      return;
    }
    this.#spentMs += this.#invocationMs;
    const code =
      kind === invocationKind.begin ? this.#code.find(({ name }) => crc32c(utf8(name)) === first) : undefined;
    this.#open.push({ invocation, code, draws: [] });
  }

  #observed(code: MachineDefinition): MachineDefinition {
    const commands = Object.entries(code.commands).map(([name, command]) => [
      name,
      (state: object, input: unknown, context: CommandContext): unknown => {
        const call = (): unknown => Reflect.apply(command, code.commands, [state, input, context]);
        const run = this.#open.at(-1) ?? { invocation: undefined, code, draws: [] };
        if (run.call !== undefined) return call();
        if (run.invocation === undefined) this.#runs.push(run);
        run.code = code;
        run.call = { name, input, now: context.now };
        return this.#ended(run, state, call);
      },
    ]);
    return { ...code, commands: Object.fromEntries(commands) };
  }

  #ended(run: CodeRun, state: object, call: () => unknown): unknown {
    const { copy } = this.#options;
    try {
      const answer = call();
      run.end = { answer: copy?.(answer), state: copy?.(state) };
      return answer;
    } catch (error) {
      run.end = { error };
      throw error;
    }
  }
}

/** As a message to another thread has it. */
function copyOf(turn: Turn): Turn {
  return {
    ...turn,
    feed: turn.feed.map((part) => part.slice()),
    requests: turn.requests.map((request) => request.slice()),
    reads: turn.reads.map(({ client, query }) => ({ client, query: query.slice() })),
    unmet: [...turn.unmet],
  };
}
