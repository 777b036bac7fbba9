/** The runs that one command changes, with the lines of their workflows. `save` stores them. */
import { defaultJobSettings, jobLimits, Leases, Limiters, Line, newTask, queues, ticketOf } from "@synod/jobs/internal";
import type { Lease, Ticket, TicketName } from "@synod/jobs/internal";
import { requireText, type FlowOptions } from "@synod/machines/internal";
import { failureOf } from "./failure.ts";
import { inputEntry, type Checked, type RunName } from "./history.ts";
import { grantStep } from "./attempts.ts";
import { RunLifecycle, type RunHost } from "./lifecycle.ts";
import { defaultKeepMs, workflowLimits } from "./limits.ts";
import { pageOf, type TakenRun } from "./reads.ts";
import { append } from "./stored-history.ts";
import { requireTags, setTags } from "./tags.ts";
import type { StoredRun, StoredWorkflow, Tags, WorkflowContext, WorkflowTables } from "./tables.ts";

export const workflowsName = "synod/workflows";

export interface NewRun extends RunName, FlowOptions {
  readonly tags?: Tags | undefined;
  readonly trace?: string | undefined;
  readonly input: string;
  readonly checked?: Checked | undefined;
}

/** The instance gets a run with its task if it has no more than this. It reads a larger one, because answers go through the log. */
const small = { steps: 16, sizeBytes: 8192 };

export function newWorkflow(name: string): StoredWorkflow {
  const counts = { running: 0, waiting: 0, paused: 0, completed: 0, failed: 0, cancelled: 0 };
  return { name, ...counts, started: 0, retrying: 0, keepMs: defaultKeepMs, lastCode: "" };
}

/** Undefined for a new one. @throws RangeError if it cannot be added */
export function storedWorkflow({ workflows }: WorkflowTables, name: string): Readonly<StoredWorkflow> | undefined {
  requireText("workflow", name, workflowLimits.nameLength);
  const stored = workflows.get(name);
  if (stored === undefined && workflows.count() >= workflowLimits.workflows)
    throw new RangeError(`a cluster may have ${workflowLimits.workflows} workflows; put what varies into the input`);
  return stored;
}

/** @throws TypeError, RangeError */
export function requireChecked({ schema, output }: Checked): Checked {
  requireText("schema", schema);
  if (output !== undefined) requireText("output", output, workflowLimits.valueBytes);
  return { schema, output };
}

export class Runs implements RunHost {
  readonly tables: WorkflowTables;
  readonly context: WorkflowContext;
  readonly leases: Leases;
  readonly limiters: Limiters;
  readonly #lines = new Map<string, RunLine>();

  private constructor(tables: WorkflowTables, context: WorkflowContext) {
    this.tables = tables;
    this.context = context;
    const shared = context.tablesOf(queues);
    this.leases = new Leases(shared, context);
    this.limiters = new Limiters(shared, context, {
      machine: workflowsName,
      resume: (name, grant) => this.#goOn(name, grant),
    });
  }

  /** Makes a command of a function that changes runs. */
  static command<Input, Answer>(
    change: (runs: Runs, input: Input) => Answer,
  ): (tables: WorkflowTables, input: Input, context: WorkflowContext) => Answer {
    return (tables, input, context) => {
      const runs = new Runs(tables, context);
      const answer = change(runs, input);
      runs.save();
      return answer;
    };
  }

  /** Adds the workflow if it is new. @throws RangeError */
  lineOf(name: string): RunLine {
    const known = this.#lines.get(name);
    if (known !== undefined) return known;
    const line = new RunLine(this, name, storedWorkflow(this.tables, name));
    this.#lines.set(name, line);
    return line;
  }

  open({ workflow, id }: RunName): RunLifecycle | undefined {
    const isKnown = this.#lines.has(workflow) || this.tables.workflows.get(workflow) !== undefined;
    const line = isKnown ? this.lineOf(workflow) : undefined;
    const run = line?.open(id);
    return line && run && new RunLifecycle(this, line, run);
  }

  /**
   * @param taker an instance that takes the run at once, unless others wait before it. Its schema has checked the input.
   * @throws RangeError
   */
  start(request: NewRun, taker?: { readonly lease: Lease; readonly code: string }): RunLifecycle {
    const { workflow, id, input, checked, tags, trace } = request;
    if (trace !== undefined) requireText("trace", trace, jobLimits.traceLength);
    requireText("id", id, workflowLimits.idLength);
    requireText("input", input, workflowLimits.valueBytes);
    const { now, random } = this.context;
    const line = this.lineOf(workflow);
    const number = line.workflow.started++;
    // The time comes first, so that new rows lie together on the disk.
    const token = `${now.toString(36)}${Math.floor(random() * 2 ** 41).toString(36)}-${number.toString(36)}`;
    const run: StoredRun = {
      queue: workflow,
      id,
      ...newTask,
      token,
      startedAt: now,
      number,
      state: "running",
      revision: 0,
      entries: 0,
      tail: "",
      sizeBytes: 0,
    };
    Object.assign(run, ticketOf(request, "runs"));
    if (tags !== undefined) run.tags = requireTags(tags);
    if (trace !== undefined) run.trace = trace;
    line.add(run);
    this.limiters.declare(run);
    const mayBegin = this.limiters.acquire(run, run);
    const isTaken = mayBegin && taker !== undefined && line.row.waiting === 0 && line.take(run, taker.lease);
    if (!isTaken) line.offer(run);
    if (!mayBegin) run.state = "waiting";
    line.workflow[run.state] += 1;
    setTags(this.tables, run, true);
    append(this.tables, run, inputEntry(input, checked && requireChecked(checked), isTaken ? taker.code : undefined));
    return new RunLifecycle(this, line, run);
  }

  /** The runs must be opened again afterwards. */
  save(): void {
    this.limiters.admit();
    for (const line of this.#lines.values()) line.save();
    this.#lines.clear();
    this.leases.save();
    this.limiters.save();
  }

  /** A run or one of its steps gets a permit. @throws RangeError */
  #goOn({ queue: workflow, id, step }: TicketName, grant: (ticket: Ticket) => void): void {
    const lifecycle = this.open({ workflow, id });
    if (lifecycle === undefined)
      throw new RangeError(`the workflow ${workflow} has no run ${id} that waits for a permit`);
    if (step !== undefined) return grantStep(lifecycle, step, grant);
    grant(lifecycle.run);
    lifecycle.resume();
  }
}

export class RunLine extends Line<StoredRun, TakenRun> {
  readonly workflow: StoredWorkflow;
  readonly #runs: Runs;
  readonly #stored: Readonly<StoredWorkflow> | undefined;

  constructor(runs: Runs, name: string, stored: Readonly<StoredWorkflow> | undefined) {
    const { tables, leases, limiters, context } = runs;
    super(name, { tasks: tables.runs, lines: tables.lines, leases, limiters, context });
    this.workflow = { ...(stored ?? newWorkflow(name)) };
    this.#runs = runs;
    this.#stored = stored;
  }

  /** The rank of an ended run is the time of its end, so a new `keepMs` applies to all at once. */
  protected get keepMs(): number {
    return this.workflow.keepMs;
  }

  override take(run: StoredRun, lease: Lease): boolean {
    const isTaken = super.take(run, lease);
    if (isTaken) run.revision ||= 1;
    return isTaken;
  }

  handOut(run: StoredRun): { readonly taken: TakenRun; readonly sizeBytes: number } {
    const { id, hold, token, generation, paged, steps = 0, sizeBytes } = run;
    const { tables, context } = this.#runs;
    const isSmall = paged === undefined && steps <= small.steps && sizeBytes <= small.sizeBytes;
    const page = isSmall ? pageOf(tables, run, { position: 0, knownRevision: 0 }, context.now) : undefined;
    return {
      taken: { id, hold, token, generation, page },
      sizeBytes: 3 * id.length + (isSmall ? run.tail.length + sizeBytes + 1024 * steps : 0),
    };
  }

  /** A failed run was active only because its instance had stayed on for attempts under way. */
  override release(run: StoredRun): void {
    if (run.state === "failed") this.#lifecycleOf(run).leave();
    else super.release(run);
  }

  override save(): void {
    for (const run of this.opened) if (run.backoffs !== undefined) this.#noteBackoffs(run);
    super.save();
    const fields = Object.keys(this.workflow) as (keyof StoredWorkflow)[];
    if (fields.some((field) => this.workflow[field] !== this.#stored?.[field]))
      this.#runs.tables.workflows.put(this.workflow);
  }

  protected override wake(run: StoredRun): void {
    this.#lifecycleOf(run).resume();
  }

  /** A paused run would be tried again, and end further instances, so it fails. */
  protected endIfSpent(run: StoredRun): boolean {
    if (run.attempt < defaultJobSettings.attempts || run.state === "failed") return false;
    const advice = "find out whether it ends or blocks their process, and then retry it";
    this.#lifecycleOf(run).end(
      "failed",
      failureOf(new Error(`the run ${run.id} has lost its instance again and again; ${advice}`)),
    );
    return true;
  }

  protected forget(run: StoredRun): number {
    return this.#lifecycleOf(run).forget();
  }

  #noteBackoffs(run: StoredRun): void {
    const isRetrying = (run.backoffs ?? 0) > 0 && (run.state === "running" || run.state === "waiting");
    if (isRetrying === (run.isRetrying ?? false)) return;
    setTags(this.#runs.tables, run, false);
    run.isRetrying = isRetrying;
    setTags(this.#runs.tables, run, true);
    this.workflow.retrying += isRetrying ? 1 : -1;
  }

  #lifecycleOf(run: StoredRun): RunLifecycle {
    return new RunLifecycle(this.#runs, this, run);
  }
}
