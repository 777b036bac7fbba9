/** What an operator can see of a cluster without the code of its users. */
import { type CallOptions, type QueryOptions, queryOptions, requireKnown } from "@synod/calls/internal";
import {
  inspectionName,
  type MachineSummary,
  type RowsRequest,
  type StatePage,
  type StateRequest,
} from "@synod/executor/internal";
import { queues, schedules, type QueueSummary, type ScheduleSummary } from "@synod/jobs/internal";
import { requireText, requireWhole, type NamePage, type RowPage } from "@synod/machines/internal";
import { encodePlaces, readPlaces, type Place } from "@synod/store/internal";
import { encodeSignal, workflows, type RunName, type WorkflowSummary } from "@synod/workflows/internal";
import { nameIn } from "../key-value/leased-key.ts";
import type { MachineClients } from "../machines/machine-clients.ts";
import type { Connection } from "../session/connection.ts";
import type { ClusterStatus } from "../status.ts";
import { NameNotFound } from "./name-not-found.ts";

export interface StateOptions extends StateRequest, QueryOptions {}

export interface RowsOptions extends Omit<RowsRequest, "table">, QueryOptions {}

export interface SchedulesOptions extends QueryOptions {
  /** The list begins at this name. */
  readonly from?: string | undefined;
  /** The most schedules in the list; all by default. */
  readonly limit?: number | undefined;
}

export interface LockClient {
  /** Its option `holder`, or its name in an election. */
  readonly holder: string | undefined;
  /** 0 while it waits. */
  readonly token: number;
  readonly ttlMs: number;
}

export interface LockSummary {
  readonly name: string;
  /** An election is a lock. */
  readonly kind: "lock" | "semaphore";
  /** The number of clients that can hold it at the same time. */
  readonly size: number;
  readonly holders: readonly LockClient[];
  /** In the order in which they will get it. */
  readonly waiters: readonly LockClient[];
}

/** What a real cluster has beside its machines. */
interface Nodes {
  readonly connect: () => Connection;
  readonly status: () => Promise<ClusterStatus>;
}

/** Only `answer` and a `call` of a command need more than the permission `read`. Lists are in the order of their names. */
export class Inspector {
  readonly #machines: MachineClients;
  readonly #nodes: Nodes | undefined;
  #connection: Connection | undefined;

  constructor(machines: MachineClients, nodes?: Nodes) {
    this.#machines = machines;
    this.#nodes = nodes;
  }

  /** The machines that have a state, and those whose code the executor's node has. */
  async machines(options?: QueryOptions): Promise<readonly MachineSummary[]> {
    // The executor answers with this type.
    return (await this.#ask("machines", undefined, options)) as readonly MachineSummary[];
  }

  /** The node that runs the commands of all machines; 0 while none does. */
  async executorNode(options?: QueryOptions): Promise<number> {
    // A leader starts its executor at the first call.
    await this.machines(options);
    const { roles = [] } = (await this.#nodes?.status()) ?? {};
    const epochs = roles.map(({ node, report }) => ({ node, epoch: Number(report?.status["epoch"] ?? 0) }));
    return epochs.filter(({ epoch }) => epoch > 0).toSorted((one, other) => other.epoch - one.epoch)[0]?.node ?? 0;
  }

  /**
   * One level of the value at a path in a machine's state. Resolves with undefined if there is no such machine or value. Each page
   * shows its own moment, so entries that change between pages may be missing, or appear twice.
   */
  async state(machine: string, options: StateOptions = {}): Promise<StatePage | undefined> {
    requireText("machine", machine);
    requireKnown("state", options, { ...queryOptions, path: true, from: true, limit: true });
    const { path, from, limit, ...query } = options;
    // The executor answers with this type.
    return (await this.#ask("state", { machine, path, from, limit }, query)) as StatePage | undefined;
  }

  /**
   * A page of a table, in the order of its key. Resolves with undefined if there is no such machine or table. Rows are shown as they
   * are stored, so after a deploy some may not be converted yet.
   */
  async rows(machine: string, table: string, options: RowsOptions = {}): Promise<RowPage<unknown> | undefined> {
    requireText("machine", machine);
    requireText("table", table);
    requireKnown("rows", options, { ...queryOptions, prefix: true, after: true, limit: true });
    const { prefix, after, limit, ...query } = options;
    // The executor answers with this type.
    return (await this.#ask("rows", { machine, table, prefix, after, limit }, query)) as RowPage<unknown> | undefined;
  }

  /** Runs a command or query by its name, and resolves with its answer. Rejects with its error, or a RangeError for a wrong name. */
  async call(machine: string, name: string, input?: unknown, options?: QueryOptions): Promise<unknown> {
    requireText("machine", machine);
    requireText("name", name);
    const calls = this.#machines.callsByName(machine);
    let summary = await this.#machine(machine, options);
    if (summary.commands.length + summary.queries.length === 0) {
      // A node that has the code takes over.
      await calls.ready(options);
      summary = await this.#machine(machine, options);
    }
    const { commands, queries, isBuiltIn } = summary;
    if (queries.includes(name)) return calls.query(name, input, options);
    if (!commands.includes(name))
      throw new NameNotFound(`the machine ${machine} has no command or query ${name}`, name, [...commands, ...queries]);
    // They trust their callers, which are workers and timers.
    if (isBuiltIn)
      throw new TypeError(`${machine} is built in; change its jobs and runs through their queue or workflow`);
    return calls.command(name, input, options);
  }

  /** The queues that have jobs. */
  queues(options?: QueryOptions): Promise<readonly QueueSummary[]> {
    return allPages((after) => this.#machines.of(queues).summaries(after, options));
  }

  workflows(options?: QueryOptions): Promise<readonly WorkflowSummary[]> {
    return allPages((after) => this.#machines.of(workflows).summaries(after, options));
  }

  /**
   * Sends a signal only to the wait whose `startedAt` is `since`. Resolves with false unless that still waits. If its schema refuses the
   * value, it goes on waiting, and its `error` says why.
   */
  async answer(
    { workflow, id, signal: name, since }: RunName & { readonly signal: string; readonly since: number },
    value?: unknown,
    options?: CallOptions,
  ): Promise<boolean> {
    return this.#machines
      .of(workflows)
      .answer({ workflow, id, name, since, value: encodeSignal(name, value) }, options);
  }

  /** Why `retry` would refuse a failed run; undefined if it would not. */
  retryRefusal({ workflow, id }: RunName, options?: QueryOptions): Promise<string | undefined> {
    return this.#machines.of(workflows).retryRefusal({ workflow, id }, options);
  }

  async schedules(options: SchedulesOptions = {}): Promise<readonly ScheduleSummary[]> {
    requireKnown("schedules", options, { ...queryOptions, from: true, limit: true });
    const { from = "", limit, ...query } = options;
    if (from !== "") requireText("from", from);
    if (limit !== undefined) requireWhole("limit", limit, 1, Number.MAX_SAFE_INTEGER);
    return allPages((name) => this.#machines.of(schedules).summaries(name || from, query), limit);
  }

  /** The locks, semaphores and elections that a client holds or waits for. */
  async locks(options?: QueryOptions): Promise<readonly LockSummary[]> {
    requireKnown("locks", options, queryOptions);
    this.#connection ??= this.#nodes?.connect();
    if (this.#connection === undefined) return [];
    // A place that moves between two pages counts once.
    const byName = new Map<string, Map<number, Place>>();
    for (let from = 0, hasMore = true; hasMore;) {
      const page = await this.#connection.session.query((query) => encodePlaces(query, from), readPlaces, options);
      for (const place of page.places)
        byName.set(place.name, (byName.get(place.name) ?? new Map()).set(place.id, place));
      from = from + page.places.length;
      hasMore = page.hasMore;
    }
    const locks = Array.from(byName, ([key, places]) => lockOf(key, [...places.values()]));
    return locks.toSorted((one, other) => (one.name < other.name ? -1 : 1));
  }

  #ask(query: string, input: unknown, options: QueryOptions | undefined): Promise<unknown> {
    return this.#machines.callsByName(inspectionName).query(query, input, options);
  }

  async #machine(name: string, options: QueryOptions | undefined): Promise<MachineSummary> {
    const all = await this.machines(options);
    const found = all.find((each) => each.name === name);
    if (found !== undefined) return found;
    throw new NameNotFound(
      `there is no machine ${name}`,
      name,
      all.map((each) => each.name),
    );
  }
}

async function allPages<Summary>(
  read: (after: string) => Promise<NamePage<Summary>>,
  limit = Infinity,
): Promise<readonly Summary[]> {
  const all: Summary[] = [];
  for (let after: string | undefined = ""; after !== undefined && all.length < limit;) {
    const page = await read(after);
    all.push(...page.summaries);
    after = page.next;
  }
  return all.slice(0, limit);
}

function lockOf(key: string, places: readonly Place[]): LockSummary {
  const clients = places.map(({ holder, token, ttlMs }) => ({ holder, token, ttlMs }));
  const holders = clients.filter(({ token }) => token > 0);
  const waiters = clients.filter(({ token }) => token === 0);
  const semaphore = nameIn("semaphore", key);
  return {
    name: semaphore ?? key,
    kind: semaphore === undefined ? "lock" : "semaphore",
    size: places[0]?.size ?? 1,
    holders,
    waiters,
  };
}
