/**
 * Moves one run between its states, and its task between the stages that go with them:
 *
 *     start --> running --> completed or cancelled --> forgotten after keepMs
 *                ^   |
 *                |   v
 *        waiting, paused or failed
 *
 * A running one waits for an instance, or is active. So is a paused one that is tried again. Others are delayed if they have a due time.
 */
import { jobLimits, type Line } from "@synod/jobs/internal";
import type { RunName, RunState, StepOutcome } from "./history.ts";
import { OpenSteps } from "./open-steps.ts";
import { replaceHistory } from "./stored-history.ts";
import type { Alerts, StoredRun, StoredStep, StoredWorkflow, WorkflowContext, WorkflowTables } from "./tables.ts";

/** The command that has opened a run. */
export interface RunHost {
  readonly tables: WorkflowTables;
  readonly context: WorkflowContext;
  open(name: RunName): RunLifecycle | undefined;
}

type WorkflowLine = Line<StoredRun> & { readonly workflow: StoredWorkflow };

const maxAlerts = 32;
/** Deleting a row takes about as long as reading this much. */
const rowBytes = 2048;
/** The first pause before a run is tried again. It doubles each time. */
const resumeMs = 5000;

export function alertsOf({ alerts }: WorkflowTables, workflow: string): Alerts {
  return alerts.get(workflow) ?? { workflow, ids: [], count: 0, pauses: 0 };
}

export function outcomeOfRun({ outcome: value, error }: Readonly<StoredRun>): StepOutcome | undefined {
  if (value === undefined) return undefined;
  return error === undefined ? { value } : { value, error };
}

export class RunLifecycle {
  readonly tables: WorkflowTables;
  readonly context: WorkflowContext;
  readonly line: WorkflowLine;
  readonly run: StoredRun;
  readonly steps: OpenSteps;
  readonly #host: RunHost;

  constructor(host: RunHost, line: WorkflowLine, run: StoredRun) {
    this.tables = host.tables;
    this.context = host.context;
    this.line = line;
    this.run = run;
    this.steps = new OpenSteps(host.tables, run);
    this.#host = host;
  }

  get name(): RunName {
    return { workflow: this.run.queue, id: this.run.id };
  }

  /** Whether it waits for an instance, or one has it. */
  get isQueued(): boolean {
    return this.run.stage === "waiting" || this.run.stage === "active";
  }

  enter(state: RunState): void {
    const { run, line } = this;
    if (run.state === state) return;
    line.workflow[run.state] -= 1;
    line.workflow[state] += 1;
    run.state = state;
    if (run.error !== undefined) run.error = undefined;
    if (run.pausedBy !== undefined) run.pausedBy = undefined;
  }

  /** Lets it wait for an instance. A paused one keeps its state until that has replayed it. */
  resume(): void {
    if (this.isQueued || this.run.outcome !== undefined) return;
    if (this.run.state !== "paused") this.enter("running");
    this.#move("waiting");
  }

  /** Its instance gives it to the next one. */
  leave(): void {
    this.#move(this.run.outcome === undefined ? "waiting" : "dead");
  }

  wait(): void {
    const { dueAt } = this.steps;
    this.enter("waiting");
    this.#move(dueAt === undefined ? "blocked" : "delayed", dueAt);
  }

  /**
   * During a deploy, an old instance may pause a run after the last new one has started. So it is also tried again at intervals.
   *
   * @param staysOn whether its instance keeps it for the attempts under way
   */
  pause(error: string, staysOn: boolean): void {
    const { run } = this;
    const { pauses = 0 } = run;
    this.enter("paused");
    run.error = error;
    run.pauses = pauses + 1;
    if (!staysOn) this.#move("delayed", this.context.now + Math.min(resumeMs * 2 ** pauses, jobLimits.durationMs));
  }

  /** A failed run stays, with its open steps, until it is retried or removed. */
  end(state: "completed" | "failed" | "cancelled", outcome: StepOutcome, staysOn = false): void {
    const { run, context } = this;
    this.enter(state);
    run.outcome = outcome.value;
    if (outcome.error !== undefined) run.error = outcome.error;
    run.endedAt = context.now;
    if (state !== "failed") {
      this.steps.closeAll();
      this.#move("completed", context.now);
    } else if (!staysOn) this.#move("dead");
    if ((run.waiters ?? 0) === 0) return;
    const { waiters } = this.tables;
    run.waiters = 0;
    for (const { relative, key, workflow, id } of waiters.rows([run.token])) {
      waiters.delete([run.token, relative, key]);
      const parent = this.#host.open({ workflow, id });
      if (parent?.run.token === relative) parent.notify(key, outcome);
    }
  }

  /** Returns about the size of what it has deleted. */
  forget(): number {
    const { run, tables } = this;
    const { token, steps = 0, signals = 0, children = 0 } = run;
    if (run.hold !== 0) this.alert();
    this.steps.closeAll();
    this.forgetFailedSteps();
    if (signals > 0)
      for (const { name, order } of tables.signals.rows([token])) tables.signals.delete([token, name, order]);
    if (children > 0)
      for (const { relative } of tables.children.rows([token])) tables.children.delete([token, relative]);
    const pagedBytes = replaceHistory(tables, run, []);
    this.line.workflow[run.state] -= 1;
    this.line.remove(run);
    return (run.outcome?.length ?? 0) + pagedBytes + rowBytes * (steps + signals + children);
  }

  forgetFailedSteps(): void {
    const { token, failedBy } = this.run;
    if (failedBy === undefined) return;
    const { failedSteps } = this.tables;
    for (const { order } of failedSteps.rows([token])) failedSteps.delete([token, order]);
    this.run.failedBy = undefined;
  }

  /** Stores the outcome of an open step, for the next answer to the run's instance. */
  arrive(step: StoredStep, { value, error }: StepOutcome): void {
    this.steps.schedule(step, this.context.now, { value, error });
    this.run.sizeBytes += value.length;
  }

  /** Stores an outcome that no report of the run has caused, and lets an instance act on it. */
  notify(key: string, outcome: StepOutcome): void {
    const step = this.steps.get(key);
    if (step === undefined) return;
    if (step.value === undefined) this.arrive(step, outcome);
    this.wake();
  }

  wake(): void {
    if (this.run.hold !== 0) this.alert();
    else if (this.run.state === "waiting") this.resume();
  }

  /** Makes the instance that has the run send a report. */
  alert(): void {
    const old = alertsOf(this.tables, this.run.queue);
    this.tables.alerts.put({ ...old, ids: [...old.ids.slice(1 - maxAlerts), this.run.id], count: old.count + 1 });
  }

  /** Forgets its losses. Only a run that loses its instances without any progress fails for that; a long one may outlive many. */
  noteProgress(): void {
    this.line.clear(this.run);
    this.run.attempt = this.run.stage === "active" ? 1 : 0;
  }

  #move(stage: StoredRun["stage"], rank?: number): void {
    this.line.move(this.run, stage, rank);
    this.noteProgress();
  }
}
