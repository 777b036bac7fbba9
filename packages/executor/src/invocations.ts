/** Tells the host which code of users runs, so that the next executor knows which invocation has ended this one. */
import { CallAborted } from "@synod/machines/internal";
import { invocationKind, type Abort, type ExecutorHost, type Invocation } from "./turn.ts";

/** An aborted query also fails for those who ask the same just afterwards, such as its subscribers. */
const rememberedMs = 5000;

/** What the calls of a machine have cost. */
export interface Usage {
  calls: number;
  callMs: number;
  aborts: number;
}

const noInvocation: Invocation = [invocationKind.none, 0, 0];

export class Invocations {
  readonly #host: ExecutorHost;
  readonly #notify: (notice: string) => void;
  #aborts: readonly Abort[] = [];
  #forgetsAtMs = 0;
  #present = noInvocation;
  /** The aborts whose invocations have failed here. */
  readonly #met = new Set<Abort>();
  #usage = new Map<string, Usage>();
  /** The machine of the last invocations. Reading the clock for each of them would cost a small command 4 %. */
  #timed: { readonly machine: string; readonly usage: Usage; readonly sinceMs: number } | undefined;

  constructor(host: ExecutorHost, notify: (notice: string) => void) {
    this.#host = host;
    this.#notify = notify;
  }

  /** Grows when an invocation fails that has ended an executor. */
  get abortedCount(): number {
    return this.#met.size;
  }

  /** Called after the last invocation of a turn. */
  stopTiming(nowMs: number): void {
    if (this.#timed !== undefined) this.#timed.usage.callMs += nowMs - this.#timed.sinceMs;
    this.#timed = undefined;
  }

  /** By machine, since this was last called. */
  takeUsage(): ReadonlyMap<string, Usage> {
    const usage = this.#usage;
    this.#usage = new Map();
    return usage;
  }

  /** Called only before a turn. If a slow turn forgot an abort, it would run that invocation again, and never end. */
  remember(aborts: readonly Abort[]): void {
    if (aborts.length > 0) {
      this.#aborts = aborts;
      this.#forgetsAtMs = this.#host.nowMs() + rememberedMs;
    } else if (this.#host.nowMs() > this.#forgetsAtMs) this.#aborts = [];
  }

  /**
   * @param call such as "bid", or "migrate"
   * @throws CallAborted if this invocation has ended an executor, or runs out of stack; otherwise what `work` throws
   */
  run<Result>(invocation: Invocation, machine: string, call: string, work: () => Result): Result {
    const abort = this.#aborts.length === 0 ? undefined : this.#abortOf(invocation);
    if (abort !== undefined) throw this.#failureOf(abort, machine, call);
    const outer = this.#present;
    // A machine may begin within a command, whose time then includes that.
    const usage = outer === noInvocation ? this.#time(machine) : this.#usageOf(machine);
    if (invocation[0] !== invocationKind.conversion) usage.calls += 1;
    this.#enter(invocation);
    try {
      return work();
    } catch (failure) {
      if (!(failure instanceof RangeError) || failure.message !== "Maximum call stack size exceeded") throw failure;
      const frames = String(failure.stack).replace(/^.*\n/, "");
      usage.aborts += 1;
      throw new CallAborted({ machine, call, reason: "stack", detail: "it ran out of stack", frames });
    } finally {
      this.#enter(outer);
    }
  }

  /** The time from now on counts for this machine. */
  #time(machine: string): Usage {
    if (this.#timed?.machine !== machine) {
      const sinceMs = this.#host.nowMs();
      this.stopTiming(sinceMs);
      this.#timed = { machine, usage: this.#usageOf(machine), sinceMs };
    }
    return this.#timed.usage;
  }

  #usageOf(machine: string): Usage {
    let usage = this.#usage.get(machine);
    if (usage === undefined) this.#usage.set(machine, (usage = { calls: 0, callMs: 0, aborts: 0 }));
    return usage;
  }

  #enter(invocation: Invocation): void {
    this.#present = invocation;
    this.#host.enter(invocation[0], invocation[1], invocation[2]);
  }

  /** Its caller has often stopped waiting, so the log gets it too. */
  #failureOf(abort: Abort, machine: string, call: string): CallAborted {
    const failure = new CallAborted({ machine, call, ...abort });
    const [frame = ""] = abort.frames.trim().split("\n");
    if (!this.#met.has(abort)) this.#notify(`${failure.message} ${frame}`.trim());
    this.#met.add(abort);
    this.#usageOf(machine).aborts += 1;
    return failure;
  }

  #abortOf(invocation: Invocation): Abort | undefined {
    return this.#aborts.find((abort) => abort.invocation?.every((number, index) => number === invocation[index]));
  }
}
