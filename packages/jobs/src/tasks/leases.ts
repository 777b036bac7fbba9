/** The leases of all workers, for jobs and for runs, and what the suspects of an instance leave to its other workers. */
import { requireWhole, table, withColumns, type BuiltInContext, type TablesOf } from "@synod/machines/internal";
import { isolationOf, limitOf, type Isolation, type Suspicion } from "./suspicion.ts";
import { randomId } from "./task.ts";

/** What a worker says of itself when it takes tasks. */
export interface Worker {
  /** A random number for its process. */
  readonly instance: number;
  /** A random number of its own choice, so that any of its commands can begin the lease. */
  readonly lease: number;
  readonly timeoutMs: number;
}

export interface Lease extends Worker {
  /** 0 if its worker has abandoned it. */
  instance: number;
  readonly queue: string;
  /** A random number, by which the worker notices that its lease has expired and begun anew. */
  readonly term: number;
  tasks: number;
  /** When it was last renewed or found silent, and how often in a row it was silent. */
  checkedAt: number;
  misses: number;
}

export type LeaseName = Pick<Lease, "lease" | "term">;

export interface IsolatedInstance {
  readonly instance: number;
  readonly isolations: readonly (Isolation & { readonly hold: number })[];
  /** Until then it takes only suspects, because one waits for it to have room. */
  readonly drainsUntilMs: number;
}

export const leaseTables = {
  leases: withColumns(table<Lease>()({ key: "lease", indexes: { byInstance: ["instance"] } }), [
    "lease",
    "instance",
    "timeoutMs",
    "queue",
    "term",
    "tasks",
    "checkedAt",
    "misses",
  ]),
  isolated: table<IsolatedInstance>()({ key: "instance" }),
};

export type LeaseTables = TablesOf<typeof leaseTables>;

/**
 * A lease expires when this many checks in a row have found it silent. A check is a timer, so however long the executor stands
 * still, that costs the lease only one of them.
 */
const checks = 4;
/** A worker that was refused a suspect asks again within this time. */
const drainMs = 1000;

/** Renews all leases of an instance whose event loop is blocked. */
export function keepAlive({ leases }: LeaseTables, instance: number, { now }: { readonly now: number }): void {
  for (const lease of leases.byInstance.rows([instance])) leases.put({ ...lease, checkedAt: now, misses: 0 });
}

/** The leases during one command. `save` stores them. */
export class Leases {
  readonly #tables: LeaseTables;
  readonly #context: BuiltInContext<"checkLease">;
  readonly #open = new Map<number, Lease>();
  #new: Lease | undefined;

  constructor(tables: LeaseTables, context: BuiltInContext<"checkLease">) {
    this.#tables = tables;
    this.#context = context;
  }

  /** Begins the lease if there is none. @throws RangeError */
  renew({ instance, lease: id, timeoutMs }: Worker, queue: string): Lease {
    const { now, random } = this.#context;
    const known = this.open(id);
    if (known !== undefined) {
      known.checkedAt = now;
      known.misses = 0;
      return known;
    }
    requireWhole("instance", instance, 0, Number.MAX_SAFE_INTEGER);
    requireWhole("lease", id, 0, Number.MAX_SAFE_INTEGER);
    requireWhole("timeoutMs", timeoutMs, 1);
    this.#new = { lease: id, instance, timeoutMs, queue, term: randomId(random), tasks: 0, checkedAt: now, misses: 0 };
    this.#open.set(id, this.#new);
    return this.#new;
  }

  open(id: number): Lease | undefined {
    const known = this.#open.get(id);
    if (known !== undefined) return known;
    const stored = this.#tables.leases.get(id);
    if (stored === undefined) return undefined;
    const lease = { ...stored };
    this.#open.set(id, lease);
    return lease;
  }

  /** It must expire, so `keepAlive` must not find it. */
  abandon(id: number): void {
    const lease = this.open(id);
    if (lease === undefined) return;
    this.endIsolation(lease.instance);
    lease.instance = 0;
  }

  /** Returns whether the lease has expired. Otherwise the next check follows. */
  check(lease: Lease): boolean {
    const { now } = this.#context;
    if (now >= nextCheckOf(lease)) {
      lease.checkedAt = now;
      lease.misses += 1;
    }
    const hasExpired = lease.misses >= (lease.tasks === 0 ? 1 : checks);
    if (!hasExpired) this.#planCheck(lease);
    return hasExpired;
  }

  remove({ lease, instance }: Lease): void {
    const { leases, isolated } = this.#tables;
    this.#open.delete(lease);
    leases.delete(lease);
    if (isolated.get(instance) !== undefined && leases.byInstance.count([instance]) === 0) isolated.delete(instance);
  }

  /** The tasks of all its workers. */
  tasksOf(instance: number): number {
    let sum = 0;
    for (const each of this.#open.values()) if (each.instance === instance) sum += each.tasks;
    for (const each of this.#tables.leases.byInstance.rows([instance]))
      if (!this.#open.has(each.lease)) sum += each.tasks;
    return sum;
  }

  /** Whether the instance may take a task now, under this hold. If so, a suspect gets its isolation. */
  admit(instance: number, suspicion: Suspicion | undefined, hold: number): boolean {
    const { now } = this.#context;
    const stored = this.#tables.isolated.get(instance);
    const suspect = suspicion?.maxJobs === Infinity ? undefined : suspicion;
    if (stored === undefined && suspect === undefined) return true;
    const { isolations = [], drainsUntilMs = 0 } = stored ?? {};
    const tasks = this.tasksOf(instance);
    if (tasks >= limitOf(isolations, now)) return false;
    if (suspect === undefined && now < drainsUntilMs) return false;
    if (suspect !== undefined && tasks >= limitOf([suspect], now)) {
      this.#store({ instance, isolations, drainsUntilMs: Math.min(suspect.untilMs, now + drainMs) });
      return false;
    }
    const lasting = isolations.filter(({ untilMs }) => now < untilMs);
    const own = suspect && isolationOf(suspect, tasks, now);
    this.#store({
      instance,
      isolations: own === undefined ? lasting : [...lasting, { ...own, hold }],
      drainsUntilMs: 0,
    });
    return true;
  }

  /** Whether the instance has had no other task since it took this one. */
  isAlone(instance: number, hold: number): boolean {
    const { isolations = [] } = this.#tables.isolated.get(instance) ?? {};
    return isolations.some((each) => each.hold === hold && each.maxJobs === 1);
  }

  /** Ends the isolation of one task, or of all. */
  endIsolation(instance: number, hold?: number): void {
    const stored = this.#tables.isolated.get(instance);
    if (stored === undefined) return;
    this.#store({
      ...stored,
      isolations: stored.isolations.filter((each) => hold !== undefined && each.hold !== hold),
    });
  }

  /** A new lease without tasks is not stored, so a worker that finds nothing writes nothing. */
  save(): void {
    for (const lease of this.#open.values()) {
      if (lease === this.#new && lease.tasks === 0) continue;
      if (lease === this.#new) this.#planCheck(lease);
      this.#tables.leases.put(lease);
    }
    this.#open.clear();
    this.#new = undefined;
  }

  #planCheck(lease: Lease): void {
    this.#context.after(nextCheckOf(lease) - this.#context.now).checkLease({ lease: lease.lease, term: lease.term });
  }

  #store(row: IsolatedInstance): void {
    const { isolated } = this.#tables;
    if (row.isolations.length > 0 || row.drainsUntilMs > this.#context.now) isolated.put(row);
    else isolated.delete(row.instance);
  }
}

function nextCheckOf({ checkedAt, timeoutMs }: Lease): number {
  return checkedAt + Math.ceil(timeoutMs / checks);
}
