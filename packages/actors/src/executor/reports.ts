/** Keeps what the threads of a node's executor have told about themselves, so that a report never waits for one. */
import type { FailedBegin, Figures as ExecutorFigures, MachineFigures } from "@synod/executor/internal";
import type { BuiltInFigures } from "@synod/workflows/internal";
import { performance } from "node:perf_hooks";
import type { Worker } from "node:worker_threads";

type Figures = ExecutorFigures & BuiltInFigures;

export interface FiguresMessage {
  /** Undefined unless it is in charge. */
  readonly figures: Figures | undefined;
  readonly failedBegins: readonly FailedBegin[];
}

export interface MachineReport extends MachineFigures {
  /** The time since its last aborted call. */
  readonly abortedAgoMs: number | undefined;
}

/** The counts of calls are those of this epoch. */
export interface ChargeReport extends Figures {
  readonly machines: readonly MachineReport[];
}

export interface ExecutorReport {
  /** Undefined while it has no thread. */
  readonly heapBytes: number | undefined;
  readonly heapLimitBytes: number;
  /** How long the present call has run; 0 if there is none. */
  readonly runningMs: number;
  /** These belong to the code of this node, so they remain when another node takes over. */
  readonly failedBegins: readonly FailedBegin[];
  /** From the last time that it was in charge. */
  readonly figures: ChargeReport | undefined;
}

type Counted = MachineFigures & { readonly abortedAtMs: number | undefined };

function olderBy<Summary extends { readonly oldestWaitingMs: number | undefined }>(
  ms: number,
  all: readonly Summary[],
): readonly Summary[] {
  return all.map((each) =>
    each.oldestWaitingMs === undefined ? each : { ...each, oldestWaitingMs: each.oldestWaitingMs + ms },
  );
}

export class Reports {
  failedBegins: readonly FailedBegin[] = [];
  #last: { readonly figures: Figures; readonly machines: readonly Counted[]; readonly atMs: number } | undefined;
  readonly #heaps = new WeakMap<Worker, { bytes?: number; isAsked: boolean }>();

  take({ figures, failedBegins }: FiguresMessage, worker: Worker): void {
    this.failedBegins = failedBegins;
    if (figures !== undefined) this.#add(figures);
    this.measureHeap(worker);
  }

  /** Adds up the calls, because an abort ends the thread that has counted them. */
  #add(figures: Figures): void {
    const atMs = performance.now();
    const earlier = this.#last?.figures.epoch === figures.epoch ? this.#last.machines : [];
    const byName = new Map(earlier.map((each) => [each.name, each]));
    const machines = figures.machines.map((machine): Counted => {
      const { calls = 0, callMs = 0, aborts = 0, abortedAtMs } = byName.get(machine.name) ?? {};
      const sums = { calls: calls + machine.calls, callMs: callMs + machine.callMs, aborts: aborts + machine.aborts };
      return { ...machine, ...sums, abortedAtMs: machine.aborts > 0 ? atMs : abortedAtMs };
    });
    this.#last = { figures, machines, atMs };
  }

  /** An executor without turns sends nothing, while its jobs and runs grow older. */
  get figures(): ChargeReport | undefined {
    if (this.#last === undefined) return undefined;
    const { figures, machines, atMs } = this.#last;
    const nowMs = performance.now();
    return {
      ...figures,
      machines: machines.map(({ abortedAtMs, ...machine }) => ({
        ...machine,
        abortedAgoMs: abortedAtMs === undefined ? undefined : nowMs - abortedAtMs,
      })),
      queues: olderBy(nowMs - atMs, figures.queues),
      workflows: olderBy(nowMs - atMs, figures.workflows),
      unservedSchedules: olderBy(nowMs - atMs, figures.unservedSchedules),
    };
  }

  /** Returns the last measure, and asks for the next one. */
  measureHeap(worker: Worker): number | undefined {
    const heap = this.#heaps.get(worker) ?? { isAsked: false };
    if (heap.isAsked) return heap.bytes;
    this.#heaps.set(worker, { ...heap, isAsked: true });
    worker.getHeapStatistics().then(
      (statistics) => this.#heaps.set(worker, { bytes: usedBytesOf(statistics), isAsked: false }),
      // The thread has ended, which its listeners report.
      () => this.#heaps.delete(worker),
    );
    return heap.bytes;
  }
}

/** What counts for the limit of an executor's heap. */
export function usedBytesOf(heap: Readonly<Record<"used_heap_size" | "external_memory", number>>): number {
  return heap.used_heap_size + heap.external_memory;
}
