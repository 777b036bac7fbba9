/** The queries that an executor answers itself, about any machine. They run no code of users. */
import { RefusalError } from "@synod/replica/internal";
import type { Machines } from "./machines.ts";
import { StatePages, type StatePage, type StateRequest } from "./state-pages.ts";

/** Stands for the machine in these queries. No machine can have this name. */
export const inspectionName = "";

export interface MachineSummary {
  readonly name: string;
  /** That of its stored state; before its first call, that of its code. */
  readonly version: number;
  /** An estimate of its memory, which counts for the quota. */
  readonly sizeBytes: number;
  /** The number of timers that have not run. */
  readonly timers: number;
  /** Names. Both are empty if the executor's node lacks the code. */
  readonly commands: readonly string[];
  readonly queries: readonly string[];
  readonly isBuiltIn: boolean;
}

export class Inspection {
  readonly #machines: Machines;
  readonly #heapBytes: number;
  readonly #pages: StatePages;

  /** @param heapBytes what the objects of all machines may take */
  constructor(machines: Machines, heapBytes: number, nowMs: () => number) {
    this.#machines = machines;
    this.#heapBytes = heapBytes;
    this.#pages = new StatePages(nowMs);
  }

  /** @throws TypeError, RangeError, RefusalError */
  answer(query: string, input: unknown): unknown {
    if (query === "machines") return [...this.#machines.names].toSorted().map((name) => this.#summary(name));
    if (query === "state") return this.#state(Object(input));
    throw new TypeError(`this node cannot inspect ${query}; upgrade it`);
  }

  #summary(name: string): MachineSummary {
    const code = this.#machines.codeOf(name);
    const { version = code?.version ?? 0, sizeBytes = 0, timers = 0 } = this.#machines.summaryOf(name) ?? {};
    const commands = Object.keys(code?.commands ?? {});
    const queries = Object.keys(code?.queries ?? {});
    const isBuiltIn = this.#machines.builtIn.has(name);
    return { name, version, sizeBytes: Math.max(0, Math.round(sizeBytes)), timers, commands, queries, isBuiltIn };
  }

  #state({ machine, ...request }: StateRequest & { readonly machine: string }): StatePage | undefined {
    const machines = this.#machines;
    const needsLoad = machines.dataOf(machine) === undefined && machines.summaryOf(machine) !== undefined;
    if (needsLoad && machines.sizeBytes > this.#heapBytes)
      throw new RefusalError(`the executor has no room to load the machine ${machine}; give the nodes more memory`);
    const state = machines.stateOf(machine);
    return state && this.#pages.read(state, request);
  }
}
