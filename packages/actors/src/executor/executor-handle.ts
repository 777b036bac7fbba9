/** The thread of an executor, seen from the thread of its replica. It replaces a thread that is stuck or has ended. */
import { type ExecutorLink, invocationKind, type Abort, type Turn, type TurnResult } from "@synod/executor/internal";
import type { Need } from "@synod/machines/internal";
import { messageOf } from "@synod/replica/internal";
import { errorCode } from "@synod/storage/internal";
import { builtInMachines } from "@synod/workflows/internal";
import { prepareScript, startWorker } from "@synod/transports/internal/threads";
import { clearInterval, setInterval } from "node:timers";
import { MessageChannel, type MessagePort, type Worker } from "node:worker_threads";
import type { DefinitionsModule } from "../control.ts";
import { framesOf } from "./frames.ts";
import { heapLimitBytes, withSpareHeap } from "./limits.ts";
import { betweenTurns, progressField, type ExecutorMessage, type ExecutorSettings } from "./messages.ts";
import { Reports, usedBytesOf, type ExecutorReport } from "./reports.ts";

/** `initial` and `migrate` may take this many times as long, and as much memory, because a migration holds several copies of a state. */
const beginFactors = { time: 12, memory: 2 };
/** A thread may also be busy between two turns because it collects garbage. */
const minBetweenMs = 2000;
/** Looks are counted in place of time, so that a process that was paused aborts nothing. */
const lookMs = 20;
/** A heap above its limit is blamed on an invocation only if it has grown by this share of the limit during that invocation. */
const growthShare = 1 / 4;
/** The drafts of a large call live until it ends. With less room for new objects, copying them would double its time. */
const resourceLimits = { maxYoungGenerationSizeMb: 48 };
const script = { name: "executor-thread", beside: import.meta.url };

export interface ExecutorOptions {
  readonly node: number;
  readonly modules: readonly DefinitionsModule[];
  readonly callLimitMs: number;
  /** The memory of the node's `NodeClock`. */
  readonly clock: SharedArrayBuffer;
  /** Keeps this thread in its event loop until the returned function is called. */
  readonly expect: () => () => void;
  readonly notify: (notice: string) => void;
  /** Called with the machines that it can run, whenever these change. */
  readonly hasCode: (code: readonly Need[]) => void;
}

interface Thread {
  readonly worker: Worker;
  readonly port: MessagePort;
  readonly progress: Float64Array;
}

export class ExecutorHandle implements ExecutorLink {
  code: readonly Need[] = [];
  readonly #options: ExecutorOptions;
  #thread: Thread | undefined;
  #starting: PromiseWithResolvers<void> | undefined;
  /** Ends the turn that the thread has. */
  #done: ((outcome: TurnResult | Abort) => void) | undefined;
  #looking: NodeJS.Timeout | undefined;
  /** The count of invocations at the last look, and for how long it has been the same. */
  #seen = { count: 0, forMs: 0 };
  readonly #heapBytes = heapLimitBytes();
  /** The least memory that the thread has had during the invocation with this count. */
  #least = { count: 0, bytes: 0 };
  #isMeasuring = false;
  readonly #reports = new Reports();

  constructor(options: ExecutorOptions) {
    this.#options = options;
    this.#setCode(builtInMachines.map(({ definition: { name, version } }) => ({ machine: name, version })));
  }

  /** Rejects if a module cannot be imported. A node without machines of its own starts the thread only when a queue needs it. */
  async start(): Promise<void> {
    prepareScript(script);
    if (this.#options.modules.length === 0) return;
    this.#starting = Promise.withResolvers();
    this.#thread = this.#spawn();
    await this.#starting.promise.finally(this.#options.expect());
  }

  run(turn: Turn, done: (outcome: TurnResult | Abort) => void): void {
    // The learner has started again, and its predecessor's turn is still under way.
    if (this.#done !== undefined) this.#end(this.#thread, "exit", "its learner has stopped");
    const arrived = this.#options.expect();
    this.#done = (outcome) => {
      this.#done = undefined;
      done(outcome);
      arrived();
    };
    // Nothing looks after a thread that has ended between two turns, so this turn must report that.
    if (this.#thread === undefined && !turn.isFresh)
      return queueMicrotask(() => this.#end(undefined, "exit", "its thread ended between two calls"));
    try {
      (this.#thread ??= this.#spawn()).port.postMessage(turn);
    } catch (failure) {
      return queueMicrotask(() => this.#end(this.#thread, "exit", messageOf(failure)));
    }
    this.#looking ??= setInterval(() => this.#look(), lookMs);
  }

  report(): ExecutorReport {
    const thread = this.#thread;
    const { figures, failedBegins } = this.#reports;
    const [count, kind = invocationKind.none] = thread?.progress ?? [];
    const isRunning = this.#done !== undefined && kind !== invocationKind.none && count === this.#seen.count;
    return {
      heapBytes: thread && this.#reports.measureHeap(thread.worker),
      heapLimitBytes: this.#heapBytes,
      runningMs: isRunning ? this.#seen.forMs : 0,
      failedBegins,
      figures,
    };
  }

  close(): void {
    this.#end(this.#thread, "exit", "its node has stopped");
    clearInterval(this.#looking);
  }

  #spawn(): Thread {
    const { node, modules, notify } = this.#options;
    const { port1: port, port2 } = new MessageChannel();
    const progress = new Float64Array(new SharedArrayBuffer(8 * progressField.end));
    const workerData: ExecutorSettings = {
      modules,
      clock: this.#options.clock,
      port: port2,
      progress,
      heapBytes: this.#heapBytes,
    };
    const options = { name: `node ${node} executor`, workerData, transferList: [port2] };
    const worker = withSpareHeap((maxOldGenerationSizeMb, first) =>
      startWorker(script, { ...options, resourceLimits: { ...resourceLimits, maxOldGenerationSizeMb } }, first),
    );
    const thread = { worker, port, progress };
    this.#seen = { count: 0, forMs: 0 };
    this.#least = { count: 0, bytes: 0 };
    this.#isMeasuring = false;
    thread.worker.on("error", (failure) => {
      if (errorCode(failure) === "ERR_WORKER_OUT_OF_MEMORY") return this.#end(thread, "memory", "it ran out of memory");
      this.#starting?.reject(failure);
      this.#end(thread, "exit", messageOf(failure));
    });
    thread.worker.on("exit", (code) => this.#end(thread, "exit", `it ended its thread with the code ${code}`));
    port.on("message", (message: ExecutorMessage) => {
      if (thread !== this.#thread) return;
      if ("notice" in message) return notify(message.notice);
      if ("figures" in message) return this.#reports.take(message, worker);
      if ("failure" in message) return this.#end(thread, "exit", messageOf(message.failure));
      this.#setCode("code" in message ? message.code : message.result.code);
      if ("result" in message) this.#done?.(message.result);
      else this.#starting?.resolve();
    });
    return thread;
  }

  #setCode(code: readonly Need[]): void {
    const isSame =
      code.length === this.code.length && code.every(({ version }, at) => version === this.code[at]?.version);
    if (!isSame) this.#options.hasCode((this.code = code));
  }

  #look(): void {
    const thread = this.#thread;
    if (thread === undefined || this.#done === undefined)
      return void (clearInterval(this.#looking), (this.#looking = undefined));
    const [count = 0, kind = invocationKind.none] = thread.progress;
    const forMs = count === this.#seen.count ? this.#seen.forMs + lookMs : 0;
    const limitMs = this.#limitMsOf(kind);
    const isOverdue = forMs >= limitMs && this.#seen.forMs < limitMs;
    this.#seen = { count, forMs };
    if (kind === invocationKind.none) return;
    if (isOverdue) void this.#abort(thread, count, limitMs);
    if (!this.#isMeasuring)
      void this.#measure(thread, count, this.#heapBytes * (kind === invocationKind.begin ? beginFactors.memory : 1));
  }

  #limitMsOf(kind: number): number {
    const { callLimitMs } = this.#options;
    if (kind === betweenTurns) return Math.max(callLimitMs, minBetweenMs);
    return kind === invocationKind.begin ? beginFactors.time * callLimitMs : callLimitMs;
  }

  async #measure(thread: Thread, count: number, limitBytes: number): Promise<void> {
    this.#isMeasuring = true;
    // It fails if the thread has ended, which its listeners report.
    const heap = await thread.worker.getHeapStatistics().catch(() => undefined);
    if (thread !== this.#thread) return;
    this.#isMeasuring = false;
    if (heap === undefined || thread.progress[progressField.count] !== count) return;
    const bytes = usedBytesOf(heap);
    if (count !== this.#least.count || bytes < this.#least.bytes) this.#least = { count, bytes };
    if (bytes <= Math.max(limitBytes, this.#least.bytes + growthShare * limitBytes)) return;
    this.#end(thread, "memory", `it took the heap beyond ${limitBytes / 2 ** 20} MiB (--max-old-space-size)`);
  }

  async #abort(thread: Thread, count: number, limitMs: number): Promise<void> {
    const frames = await framesOf(thread.worker);
    if (thread.progress[progressField.count] !== count) return;
    const what = thread.progress[progressField.isRunning] === betweenTurns ? "work that a call had left behind" : "it";
    this.#end(thread, "time", `${what} ran for more than ${limitMs} ms (callLimitMs)`, frames);
  }

  #end(thread: Thread | undefined, reason: Abort["reason"], detail: string, frames = ""): void {
    if (thread !== this.#thread) return;
    this.#thread = undefined;
    this.#starting?.reject(new Error(`the thread for machines could not start: ${detail}`));
    void thread?.worker.terminate();
    thread?.port.close();
    const [kind = invocationKind.none, first = 0, second = 0] =
      thread?.progress.subarray(progressField.invocation) ?? [];
    this.#done?.({
      invocation: kind === invocationKind.none ? undefined : [kind, first, second],
      reason,
      detail,
      frames,
    });
  }
}
