/**
 * The tasks of one queue or workflow during one command. It moves them between their stages, and keeps the counts, the leases and the
 * alarm right. The command changes copies of rows, and `save` stores them.
 */
import { table, withColumns, type BuiltInContext, type Table } from "@synod/machines/internal";
import type { Lease, Leases } from "./leases.ts";
import type { Limiters } from "./limiters.ts";
import { afterLoss } from "./suspicion.ts";
import { randomId, type Stage, type Task, type TaskTable } from "./task.ts";
import { rankOf } from "./ticket.ts";

/** With the number of tasks in each stage. A line without tasks has no row. */
export interface LineRow extends Record<Stage, number> {
  readonly name: string;
  /** The last place that a task has got. */
  places: number;
  /** What counts for `maxBytes` of a queue. */
  sizeBytes: number;
  /** One timer serves all due times of the line. It may come too early. */
  alarm: number;
  alarmAt: number;
  /** When a worker has last taken a task. */
  servedAt: number;
}

export const lines = withColumns(table<LineRow>()({ key: "name" }), [
  "name",
  "blocked",
  "delayed",
  "waiting",
  "active",
  "dead",
  "completed",
  "places",
  "sizeBytes",
  "alarm",
  "alarmAt",
  "retrying",
  "servedAt",
]);

export type LineContext = BuiltInContext<"checkLease" | "alarm" | "refill">;

export interface LineParts<Row extends Task> {
  readonly tasks: TaskTable<Row>;
  readonly lines: Table<typeof lines>;
  readonly leases: Leases;
  readonly limiters: Limiters;
  readonly context: LineContext;
}

/** An alarm changes about this many rows, and leaves the rest to the next one. */
const alarmRows = 500;
const reservedMs = 1000;
/** A large task that is forgotten counts as one more row for each of these. */
const rowBytes = 2048;

export function newLine(name: string): LineRow {
  const counts = { blocked: 0, delayed: 0, retrying: 0, waiting: 0, active: 0, dead: 0, completed: 0 };
  return { name, ...counts, places: 0, sizeBytes: 0, alarm: 0, alarmAt: Infinity, servedAt: 0 };
}

export function sizeOfLine({
  blocked,
  delayed,
  retrying,
  waiting,
  active,
  dead,
  completed,
}: Readonly<LineRow>): number {
  return blocked + delayed + retrying + waiting + active + dead + completed;
}

/** @typeParam Taken what a worker gets of a task */
export abstract class Line<Row extends Task = Task, Taken = unknown> {
  readonly row: LineRow;
  readonly leases: Leases;
  readonly limiters: Limiters;
  readonly #tasks: TaskTable;
  readonly #lines: LineParts<Row>["lines"];
  readonly #context: LineContext;
  readonly #open = new Map<string, Row>();
  /** The earliest time that this command has added. */
  #dueAt = Infinity;

  constructor(name: string, { tasks, lines, leases, limiters, context }: LineParts<Row>) {
    this.row = { ...(lines.get(name) ?? newLine(name)) };
    this.leases = leases;
    this.limiters = limiters;
    // TypeScript cannot work out the keys of a table whose row is a parameter.
    this.#tasks = tasks as unknown as TaskTable;
    this.#lines = lines;
    this.#context = context;
  }

  /** How long a completed task stays after its rank. */
  protected abstract get keepMs(): number;
  /** Called when the task is active. */
  abstract handOut(task: Row): { readonly taken: Taken; readonly sizeBytes: number };
  /** The task has killed its instance. Returns false if it has attempts left, and otherwise ends it. */
  protected abstract endIfSpent(task: Row): boolean;
  /** Removes a completed task, and returns the size of the values that went with it. */
  protected abstract forget(task: Row): number;

  /** Those that this command has opened. */
  protected get opened(): Iterable<Row> {
    return this.#open.values();
  }

  /** The task as it is now, for reading. */
  peek(id: string): Readonly<Row> | undefined {
    return this.#open.get(id) ?? (this.#tasks.get([this.row.name, id]) as Row | undefined);
  }

  open(id: string): Row | undefined {
    const task = this.peek(id);
    return task && this.#opened(task);
  }

  /** Opens the tasks of a stage in their order; with a rank, only those that have it. */
  *inStage(stage: Stage, rank?: number): Generator<Row, undefined> {
    if (this.row[stage] === 0) return undefined;
    for (const task of this.#stored(stage, rank)) yield this.#opened(task);
    return undefined;
  }

  /** The task is blocked until it is moved. */
  add(task: Row): void {
    this.#open.set(task.id, task);
    this.row.blocked += 1;
  }

  /** The task goes behind the others of its rank. */
  move(task: Row, stage: Stage, rank = 0): void {
    this.#leave(task);
    task.stage = stage;
    task.rank = rank;
    task.place = ++this.row.places;
    task.since = this.#context.now;
    task.hold = 0;
    this.row[stage] += 1;
    if (stage === "delayed" || stage === "retrying") this.#dueAt = Math.min(this.#dueAt, rank);
    if (stage === "completed") this.#dueAt = Math.min(this.#dueAt, rank + this.keepMs);
  }

  /** Lets it wait for a worker from a time on. */
  enqueue(task: Row, dueAt: number): void {
    if (dueAt > this.#context.now) this.move(task, "delayed", dueAt);
    else this.offer(task);
  }

  /** Lets it wait for a worker. It is blocked until it has its permits, and returns whether it has. */
  offer(task: Row): boolean {
    const isAllowed = this.limiters.acquire(task, task);
    if (isAllowed) this.move(task, "waiting", rankOf(task));
    else this.move(task, "blocked");
    return isAllowed;
  }

  /** A delayed task is due. */
  protected wake(task: Row): void {
    this.offer(task);
  }

  /** Begins an attempt, unless the instance must leave room for a suspect. */
  take(task: Row, lease: Lease): boolean {
    if (this.#isReserved(task, lease)) return false;
    const hold = randomId(this.#context.random);
    if (!this.leases.admit(lease.instance, task.suspicion, hold)) return false;
    this.#activate(task, lease, hold);
    this.row.servedAt = this.#context.now;
    task.attempt += 1;
    return true;
  }

  /** The worker that took the task is alive, and goes on with it under this lease. */
  keep(task: Row, lease: Lease): void {
    if (task.stage === "active" && task.rank === lease.lease) return;
    this.regain(task);
    this.leases.endIsolation(lease.instance);
    this.#activate(task, lease, task.hold);
  }

  /** Undoes a loss, before the worker's late result counts. */
  regain(task: Row): void {
    if (task.stage === "active") return;
    if (task.suspicion?.isCharged !== true) task.attempt += 1;
    this.clear(task);
  }

  /** Undoes `take`. The task keeps its permits, and comes before all others of its priority. */
  release(task: Row): void {
    this.offer(task);
    task.place = -task.place;
    task.attempt -= 1;
  }

  /** The lease has expired. @param together the number of tasks that its instance had */
  lose(task: Row, { instance }: Lease, together: number): void {
    const { hold } = task;
    const isGuilty = this.leases.isAlone(instance, hold);
    if (isGuilty && this.endIfSpent(task)) return;
    // The timeout was pause enough.
    this.release(task);
    task.suspicion = { ...afterLoss(task.suspicion, together, isGuilty, this.#context.now), instance };
    task.hold = hold;
    if (isGuilty) task.attempt += 1;
  }

  /** The task is no suspect any more. */
  clear(task: Row): void {
    if (task.suspicion === undefined) return;
    this.#endIsolation(task);
    task.suspicion = undefined;
  }

  remove(task: Row): void {
    this.limiters.release(task);
    this.#leave(task);
    this.#open.delete(task.id);
    this.#tasks.delete([task.queue, task.id]);
  }

  /** Wakes the delayed tasks that are due, and forgets the completed ones whose time is over. */
  ring(): void {
    const { now, cancel } = this.#context;
    let left = alarmRows;
    cancel(this.row.alarm);
    this.row.alarm = 0;
    this.row.alarmAt = Infinity;
    for (const stage of ["delayed", "retrying", "completed"] as const) {
      const keepMs = stage === "completed" ? this.keepMs : 0;
      for (const task of this.row[stage] === 0 ? [] : this.#stored(stage)) {
        if (task.rank + keepMs > now || left-- <= 0) {
          this.#dueAt = Math.min(this.#dueAt, task.rank + keepMs);
          break;
        }
        if (stage !== "completed") this.wake(this.#opened(task));
        else left -= Math.floor(this.forget(this.#opened(task)) / rowBytes);
      }
    }
  }

  save(): void {
    const { row } = this;
    const isEmpty = sizeOfLine(row) === 0;
    this.#flush();
    if (row.alarm !== 0 && (isEmpty || this.#dueAt < row.alarmAt)) this.#context.cancel(row.alarm);
    if (isEmpty) return void this.#lines.delete(row.name);
    if (this.#dueAt < row.alarmAt) {
      row.alarm = this.#context.after(this.#dueAt - this.#context.now).alarm(row.name);
      row.alarmAt = this.#dueAt;
    }
    this.#lines.put(row);
  }

  #stored(stage: Stage, rank?: number): Iterable<Readonly<Row>> {
    const { name } = this.row;
    this.#flush();
    return this.#tasks.byStage.rows(rank === undefined ? [name, stage] : [name, stage, rank]) as Iterable<Row>;
  }

  #opened(stored: Readonly<Row>): Row {
    let task = this.#open.get(stored.id);
    if (task === undefined) this.#open.set(stored.id, (task = { ...stored }));
    return task;
  }

  #flush(): void {
    for (const task of this.#open.values()) this.#tasks.put(task);
  }

  /** If the instance that has lost the task asks, it was only blocked. Its worker that still runs the task is about to say so. */
  #isReserved(task: Row, { instance }: Lease): boolean {
    const { suspicion, hold } = task;
    if (hold === 0 || suspicion?.instance !== instance) return false;
    const { now } = this.#context;
    const { reservedUntilMs = now + reservedMs } = suspicion;
    task.suspicion = { ...suspicion, reservedUntilMs };
    return now < reservedUntilMs;
  }

  #activate(task: Row, lease: Lease, hold: number): void {
    this.move(task, "active", lease.lease);
    task.hold = hold;
    lease.tasks += 1;
  }

  #leave(task: Row): void {
    this.row[task.stage] -= 1;
    const lease = task.stage === "active" ? this.leases.open(task.rank) : undefined;
    if (lease === undefined) return;
    lease.tasks -= 1;
    if (task.suspicion !== undefined) this.#endIsolation(task);
  }

  #endIsolation({ stage, rank, hold }: Row): void {
    const lease = stage === "active" ? this.leases.open(rank) : undefined;
    if (lease !== undefined) this.leases.endIsolation(lease.instance, hold);
  }
}
