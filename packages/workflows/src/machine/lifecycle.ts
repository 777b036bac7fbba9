/**
 * Moves one run between its states, and its task between the stages that go with them:
 *
 *     start --> running --> completed or cancelled --> forgotten after keepMs
 *                ^   |
 *                |   v
 *        waiting, paused or failed
 *
 * A running one waits for an instance, or is active. So is a paused one that is tried again. Others are delayed if they have a due time.
 * A run has the permit of its concurrency from its beginning to its end.
 */
import { jobLimits, type Line } from "@synod/jobs/internal";
import { dropEvents, forgetEmitters } from "./events.ts";
import { leaveFamily } from "./family.ts";
import type { RunName, RunState, StepOutcome } from "./history.ts";
import { OpenSteps } from "./open-steps.ts";
import { append, replaceHistory } from "./stored-history.ts";
import { setTags } from "./tags.ts";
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
    this.steps = new OpenSteps(host.tables, run, line.limiters);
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
    setTags(this.tables, run, false);
    run.state = state;
    setTags(this.tables, run, true);
    if (run.error !== undefined) run.error = undefined;
    if (run.pausedBy !== undefined) run.pausedBy = undefined;
  }

  /** Lets it wait for an instance, or first for its limits. A paused one keeps its state until an instance has replayed it. */
  resume(): void {
    if (this.isQueued || this.run.outcome !== undefined) return;
    const isAllowed = this.line.offer(this.run);
    if (this.run.state !== "paused") this.enter(isAllowed ? "running" : "waiting");
    this.noteProgress();
  }

  /** Its instance gives it to the next one. */
  leave(): void {
    if (this.run.outcome === undefined) this.line.offer(this.run);
    else this.line.move(this.run, "dead");
    this.noteProgress();
    if (this.run.outcome !== undefined || this.run.state === "paused") this.#releaseSteps();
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
    if (staysOn) return;
    this.#move("delayed", this.context.now + Math.min(resumeMs * 2 ** pauses, jobLimits.durationMs));
    this.#releaseSteps();
  }

  /** A failed run stays, with its open steps, until it is retried or removed. */
  end(state: "completed" | "failed" | "cancelled", outcome: StepOutcome, staysOn = false): void {
    const { run, context } = this;
    this.enter(state);
    run.outcome = outcome.value;
    if (outcome.error !== undefined) run.error = outcome.error;
    run.endedAt = context.now;
    this.line.limiters.release(run);
    if (state !== "failed") {
      this.#closeSteps();
      this.#move("completed", context.now);
      leaveFamily(this.#host, run);
    } else if (!staysOn) this.leave();
    if ((run.waiters ?? 0) === 0) return;
    const { waiters } = this.tables;
    run.waiters = 0;
    for (const { relative, key, workflow, id, generation } of waiters.rows([run.token])) {
      waiters.delete([run.token, relative, key]);
      const parent = this.#host.open({ workflow, id });
      if (parent?.run.token === relative && parent.run.generation === generation) parent.notify(key, outcome);
    }
  }

  /** Returns about the size of what it has deleted. */
  forget(): number {
    const { run, tables } = this;
    const { token, steps = 0, signals = 0 } = run;
    if (run.hold !== 0) this.alert();
    this.steps.closeAll();
    this.forgetFailedSteps();
    if (signals > 0)
      for (const { name, order } of tables.signals.rows([token])) tables.signals.delete([token, name, order]);
    leaveFamily(this.#host, run);
    setTags(tables, run, false);
    forgetEmitters(tables, run);
    const batches = run.events === undefined ? 0 : dropEvents(tables, token, this.context);
    const pagedBytes = replaceHistory(tables, run, []);
    this.line.workflow[run.state] -= 1;
    this.line.remove(run);
    return (run.outcome?.length ?? 0) + pagedBytes + rowBytes * (steps + signals + batches);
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

  /** Children may outlive the run, and its history must still name them. */
  #closeSteps(): void {
    const { run, steps, tables, context } = this;
    for (const step of steps.all()) {
      const { key, startedAt, awaited } = step;
      steps.close(step);
      if (awaited !== undefined) append(tables, run, { key, startedAt, endedAt: context.now, value: "", awaited });
    }
  }

  /** Steps of a run that does not go on must not keep others waiting. They ask for their permits again. */
  #releaseSteps(): void {
    const { steps, line } = this;
    for (const step of steps.all())
      if (step.limits !== undefined) steps.update(step, (ticket) => line.limiters.release(ticket));
  }

  #move(stage: StoredRun["stage"], rank?: number): void {
    this.line.move(this.run, stage, rank);
    this.noteProgress();
  }
}
