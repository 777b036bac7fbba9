/**
 * The state of the workflows, and the life of a run. It has a job while it is running, or while a paused one is tried again.
 *
 *     start --> running --> completed, failed or cancelled --> forgotten
 *                ^   |
 *                |   v
 *           waiting or paused
 */
import type { CommandContext } from "../defined/definition.ts";
import { jobLimits, QueueFull, requireText } from "../jobs/limits.ts";
import { defaultJobSettings, newJob } from "../jobs/new-job.ts";
import { runQueueOf } from "../jobs/queue-state.ts";
import { queues } from "../jobs/queues.ts";
import type { FailedStep, OpenStep, RunName, RunState, StepOutcome } from "./journal.ts";
import { defaultKeepMs, workflowLimits } from "./limits.ts";

export interface StoredStep extends Omit<OpenStep, "key"> {
  timer?: number | undefined;
  /** It has arrived, and is not in the journal yet. */
  outcome?: StepOutcome | undefined;
  /** The revision of the run that has opened it. */
  readonly revision: number;
  /** The id of the child that it has started. */
  child?: string;
}

/** Most runs sleep or have ended, so what only some need is optional. */
export interface StoredRun {
  readonly id: string;
  /** Tells it from other runs that had this id. The ids of its jobs and children begin with it. */
  readonly token: string;
  readonly group: number;
  readonly input: string;
  readonly startedAt: number;
  endedAt?: number | undefined;
  state: RunState;
  /** The id of its job, or empty. */
  job: string;
  jobs: number;
  /** The hold on that job under which it has last made progress; 0 before the first report. */
  hold: number;
  revision: number;
  /** See `encodeEntry`. */
  readonly journal: string[];
  /** By their keys. A map would be a sixth of a sleeping run. */
  open: Record<string, StoredStep> | undefined;
  openCount: number;
  /** The open steps that have news, beginning with the oldest. */
  arrived?: Set<string> | undefined;
  signals?: { readonly name: string; readonly value: string }[] | undefined;
  /** The steps of other runs that wait for its outcome. */
  parents?: (RunName & { readonly token: string; readonly key: string })[] | undefined;
  sizeBytes: number;
  outcome?: StepOutcome | undefined;
  failedStep?: FailedStep | undefined;
  /** Why it is paused, and how often that has happened since an instance has started. */
  pause?: string | undefined;
  pauses?: number;
  /** Resumes or forgets it. */
  timer?: number | undefined;
}

export interface StoredWorkflow {
  readonly name: string;
  readonly runs: Map<string, StoredRun>;
  /** The ids in each state, in groups by the order of their starts. A list continues at a group, whatever has changed meanwhile. */
  readonly groups: Record<RunState, Map<number, Set<string>>>;
  readonly counts: Record<RunState, number>;
  started: number;
  keepMs: number;
  /** The last runs that got news while an instance may have had them, and the number of all such events. */
  alerts: { readonly count: number; readonly ids: readonly string[] };
}

export type Workflows = Map<string, StoredWorkflow>;
export type WorkflowContext = CommandContext<"due" | "resume" | "resumePaused" | "cancel" | "forget">;

/** What the job of a run carries. Only the first has the input, so that a new run needs no load. */
export type RunJob = readonly [id: string, input?: string];

const groupSize = 250;
const maxAlerts = 32;
/** The first pause before a run is tried again. It doubles each time. */
const resumeMs = 5000;
const jobSettings = { ...defaultJobSettings, backoffMs: 0, maxJobs: jobLimits.jobs, maxBytes: jobLimits.sizeBytes };

export function newWorkflow(name: string): StoredWorkflow {
  const byState = <Value>(value: () => Value): Record<RunState, Value> => ({
    running: value(),
    waiting: value(),
    paused: value(),
    completed: value(),
    failed: value(),
    cancelled: value(),
  });
  const [groups, counts] = [byState(() => new Map<number, Set<string>>()), byState(() => 0)];
  return { name, runs: new Map(), groups, counts, started: 0, keepMs: defaultKeepMs, alerts: { count: 0, ids: [] } };
}

/** The number of runs that its workflow has started before it. Its token ends with that. */
export function numberOf({ token }: StoredRun): number {
  return Number.parseInt(token.slice(token.indexOf("-") + 1), 36);
}

/** Adds the workflow if it is new. @throws RangeError */
export function workflowOf(all: Workflows, name: string): StoredWorkflow {
  const known = all.get(name);
  if (known !== undefined) return known;
  requireText("workflow", name, workflowLimits.nameLength);
  if (all.size >= workflowLimits.workflows) {
    throw new RangeError(`a cluster may have ${workflowLimits.workflows} workflows; put what varies into the input`);
  }
  const workflow = newWorkflow(name);
  all.set(name, workflow);
  return workflow;
}

/** Moves one run between its states during one command, and keeps its job, its timer and the lists right. */
export class Life {
  readonly all: Workflows;
  readonly workflow: StoredWorkflow;
  readonly run: StoredRun;
  readonly context: WorkflowContext;

  private constructor(all: Workflows, workflow: StoredWorkflow, run: StoredRun, context: WorkflowContext) {
    this.all = all;
    this.workflow = workflow;
    this.run = run;
    this.context = context;
  }

  static of(all: Workflows, name: RunName, context: WorkflowContext): Life | undefined {
    const workflow = all.get(name.workflow);
    const run = workflow?.runs.get(name.id);
    return workflow && run && new Life(all, workflow, run, context);
  }

  /** @throws RangeError, QueueFull */
  static start(all: Workflows, name: RunName, input: string, context: WorkflowContext): Life {
    requireText("id", name.id, workflowLimits.idLength);
    requireText("input", input, workflowLimits.valueBytes);
    const workflow = workflowOf(all, name.workflow);
    const run: StoredRun = {
      id: name.id,
      token: `${Math.floor(context.random() * 2 ** 53).toString(36)}-${workflow.started.toString(36)}`,
      group: Math.floor(workflow.started++ / groupSize),
      input,
      startedAt: context.now,
      state: "running",
      job: "",
      jobs: 0,
      hold: 0,
      revision: 0,
      journal: [],
      open: undefined,
      openCount: 0,
      sizeBytes: 0,
    };
    workflow.runs.set(run.id, run);
    const life = new Life(all, workflow, run, context);
    life.#list();
    life.#addJob([run.id, input]);
    return life;
  }

  get name(): RunName {
    return { workflow: this.workflow.name, id: this.run.id };
  }

  enter(state: RunState): void {
    if (this.run.state === state) return;
    this.#unlist();
    this.run.state = state;
    if (this.run.pause !== undefined) this.run.pause = undefined;
    this.#list();
  }

  /** Gives the run a job. A paused one keeps its state until an instance has replayed it. */
  resume(): void {
    const { run } = this;
    if (run.job !== "" || run.outcome !== undefined) return;
    if (run.state !== "paused") this.enter("running");
    this.#setTimer(undefined);
    try {
      this.#addJob([run.id]);
    } catch (failure) {
      if (!(failure instanceof QueueFull)) throw failure;
      this.#setTimer(this.context.after(resumeMs).resume(this.name));
    }
  }

  wait(): void {
    this.enter("waiting");
    [this.run.job, this.run.hold] = ["", 0];
  }

  /** During a deploy, an old instance may pause a run after the last new one has started. So a timer tries it again, too. */
  pause(error: string): void {
    const { run } = this;
    this.enter("paused");
    const { pauses = 0 } = run;
    [run.job, run.pause, run.pauses] = ["", error, pauses + 1];
    const delayMs = Math.min(resumeMs * 2 ** pauses, jobLimits.durationMs);
    this.#setTimer(this.context.after(delayMs).resume(this.name));
  }

  /** A failed run keeps its open steps, because it may be retried. */
  end(state: "completed" | "failed" | "cancelled", outcome: StepOutcome): void {
    const { run, context } = this;
    this.enter(state);
    [run.job, run.outcome, run.endedAt] = ["", outcome, context.now];
    this.#setTimer(context.after(this.workflow.keepMs).forget(this.name));
    if (state !== "failed") this.#closeSteps();
    if (run.parents === undefined) return;
    for (const name of run.parents) {
      const parent = Life.of(this.all, name, context);
      if (parent?.run.token === name.token) parent.notify(name.key, { ...outcome });
    }
    run.parents = undefined;
  }

  forget(): void {
    this.#closeSteps();
    this.#unlist();
    this.workflow.runs.delete(this.run.id);
  }

  /** Stores the news of an open step, for the next answer to the run's instance. */
  arrive(key: string, outcome: StepOutcome | undefined): void {
    const step = this.run.open?.[key];
    if (step === undefined || step.outcome !== undefined) return;
    if (step.timer !== undefined) this.context.cancel(step.timer);
    [step.timer, step.until, step.outcome] = [undefined, undefined, outcome];
    this.run.sizeBytes += outcome?.value.length ?? 0;
    (this.run.arrived ??= new Set()).add(key);
  }

  /** The instance has acted on the news of a step. */
  acknowledge(key: string): void {
    const { arrived } = this.run;
    if (arrived?.delete(key) === true && arrived.size === 0) this.run.arrived = undefined;
  }

  /** The same for news that no report of the run has caused. */
  notify(key: string, outcome: StepOutcome | undefined): void {
    if (this.run.open?.[key] === undefined) return;
    this.arrive(key, outcome);
    if (this.run.job !== "") this.alert();
    else if (this.run.state === "waiting") this.resume();
  }

  /** Makes the instance that has the run send a report. */
  alert(): void {
    const { count, ids } = this.workflow.alerts;
    this.workflow.alerts = { count: count + 1, ids: [...ids.slice(1 - maxAlerts), this.run.id] };
  }

  /** Each job has a new id, so a run can get its next job before the instance has completed the last one. */
  #addJob(data: RunJob): void {
    const { run } = this;
    const id = `${run.token}.${run.jobs}`;
    this.context.machine(queues).add(newJob(runQueueOf(this.workflow.name), data, {}, () => id, jobSettings));
    [run.job, run.jobs, run.hold] = [id, run.jobs + 1, 0];
  }

  #closeSteps(): void {
    const { run } = this;
    run.openCount = 0;
    for (const { timer } of Object.values(run.open ?? {})) if (timer !== undefined) this.context.cancel(timer);
    for (const field of ["open", "arrived", "signals"] as const) if (run[field] !== undefined) run[field] = undefined;
  }

  #setTimer(timer: number | undefined): void {
    if (this.run.timer === timer) return;
    if (this.run.timer !== undefined) this.context.cancel(this.run.timer);
    this.run.timer = timer;
  }

  #list(): void {
    const { state, group, id } = this.run;
    const groups = this.workflow.groups[state];
    const ids = groups.get(group);
    if (ids === undefined) groups.set(group, new Set([id]));
    else ids.add(id);
    this.workflow.counts[state] += 1;
  }

  #unlist(): void {
    const { state, group, id } = this.run;
    const groups = this.workflow.groups[state];
    const ids = groups.get(group);
    if (ids?.size === 1) groups.delete(group);
    else ids?.delete(id);
    this.workflow.counts[state] -= 1;
  }
}
