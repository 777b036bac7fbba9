/** The queries that an executor answers itself, about any machine. They run no code of users. */
import type { RowPage } from "@synod/machines/internal";
import { RefusalError } from "@synod/replica/internal";
import type { Machines } from "./machines.ts";
import { StatePages, type StatePage, type StateRequest } from "./state-pages.ts";
import { Table } from "./tables/handles.ts";
import { StoredTable } from "./tables/stored-table.ts";
import { tableSummaries, type TableSummary } from "./tables/summaries.ts";

/** Stands for the machine in these queries. No machine can have this name. */
export const inspectionName = "";
const pageBytes = 1024 * 1024;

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
  /** Empty before its first call. */
  readonly tables: readonly TableSummary[];
}

export interface RowsRequest {
  readonly table: string;
  /** The values of the first fields of the key; none by default. */
  readonly prefix?: readonly unknown[] | undefined;
  /** The `next` of the page before. */
  readonly after?: string | undefined;
  /** The most rows in the page; 100 by default. Large rows may end it earlier. */
  readonly limit?: number | undefined;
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
    if (query === "rows") return this.#rows(Object(input));
    throw new TypeError(`this node cannot inspect ${query}; upgrade it`);
  }

  #summary(name: string): MachineSummary {
    const code = this.#machines.codeOf(name);
    const { version = code?.version ?? 0, sizeBytes = 0, timers = 0 } = this.#machines.summaryOf(name) ?? {};
    const commands = Object.keys(code?.commands ?? {});
    const queries = Object.keys(code?.queries ?? {});
    const isBuiltIn = this.#machines.builtIn.has(name);
    const tables = tableSummaries(this.#machines.catalog, name);
    return {
      name,
      version,
      sizeBytes: Math.max(0, Math.round(sizeBytes)),
      timers,
      commands,
      queries,
      isBuiltIn,
      tables,
    };
  }

  /** The rows as they are stored, also those that are not converted yet. Undefined if there is no such table. */
  #rows({
    machine,
    table,
    prefix,
    after,
    limit,
  }: RowsRequest & { readonly machine: string }): RowPage<unknown> | undefined {
    const { catalog, rows } = this.#machines;
    const record = catalog.tablesOf(machine).find(({ name }) => name === table);
    const access = { isOpen: true, mayWrite: false, reads: undefined, pageBytes };
    return record && new Table(access, new StoredTable(rows, record)).page(prefix, { after, limit });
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
