/**
 * The state of the workflows, and the lifecycle of a run. It has a job while it is running, or while a paused one is tried again.
 *
 *     start --> running --> completed or cancelled --> forgotten after keepMs
 *                ^   |
 *                |   v
 *        waiting, paused or failed
 */
import { jobLimits, defaultJobSettings, newJob, queues } from "@synod/jobs/internal";
import { type BuiltInContext, QueueFull, requireText } from "@synod/machines/internal";
import { partsOfKey } from "./history.ts";
import type { Checked, FailedStep, OpenStep, RunName, RunState, StepOutcome, StoredSignal } from "./history.ts";
import { defaultKeepMs, workflowLimits } from "./limits.ts";

export interface StoredStep extends Omit<OpenStep, "key" | "isListening"> {
  timer?: number | undefined;
  /** It has arrived, and is not in the history yet. */
  outcome?: StepOutcome | undefined;
  /** The place of that arrival among all news of the run. */
  order?: number | undefined;
  /** The signals of a wait for several. */
  names?: readonly string[];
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
  checked?: Checked | undefined;
  /** The code whose schema has accepted the input, and the output of that schema if it differs. */
  checkedBy?: string | undefined;
  output?: string | undefined;
  /** The token of the run whose child it is. */
  startedBy?: string;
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
  readonly history: string[];
  /** By their keys. A map would be a sixth of a sleeping run. */
  open: Record<string, StoredStep> | undefined;
  openCount: number;
  /** How many of its open steps and entries are of the kind `start`. They do not count for the limit. */
  starts?: number;
  /** The open steps that have news, beginning with the oldest. Waits for signals are not among them. */
  arrived?: Set<string> | undefined;
  /** The waits that may take a signal or their timeout. */
  listening?: Set<string> | undefined;
  /** Those that it has not taken, beginning with the oldest. */
  signals?: StoredSignal[] | undefined;
  /** The number of its arrivals and signals so far. */
  news?: number;
  /** Set from a cancel on, with the children that a forced one must still reach. */
  cancel?: { readonly children: readonly RunName[] };
  /** The steps of other runs that wait for its outcome. */
  parents?: (RunName & { readonly token: string; readonly key: string })[] | undefined;
  sizeBytes: number;
  outcome?: StepOutcome | undefined;
  /** Why it has failed, and under which version of the function. */
  failure?: { readonly steps: readonly FailedStep[]; readonly code: string } | undefined;
  /** Why it is paused, and how often that has happened since an instance has started. */
  pause?: string | undefined;
  pauses?: number;
  /** The versions of the function that have paused it since it last went on. */
  pausedBy?: string[] | undefined;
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
  /** Each version of the function, with the one that was deployed when it came; empty for the first. */
  codes: Map<string, string>;
  /** The version of the instance that has started last. */
  lastCode: string;
  /** How often each version has paused a run. */
  pauses: Map<string, number>;
  /** The last runs that got news while an instance may have had them, and the number of all such events. */
  alerts: { readonly count: number; readonly ids: readonly string[] };
}

export type Workflows = Map<string, StoredWorkflow>;
/** The queue whose jobs are the runs of a workflow. */
export function runQueueOf(workflow: string): string {
  return `synod/workflows/${workflow}`;
}

export type WorkflowContext = BuiltInContext<
  "due" | "resume" | "resumePaused" | "cancel" | "forget" | "keepAnew" | "retryChild"
>;

/** What the job of a run carries. Only the first has the input, so that a new run needs no load. */
export type RunJob = readonly [id: string, input?: string, schema?: string | undefined];

export interface NewRun extends RunName {
  readonly input: string;
  readonly checked?: Checked | undefined;
}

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
  return {
    name,
    runs: new Map(),
    groups: byState(() => new Map<number, Set<string>>()),
    counts: byState(() => 0),
    started: 0,
    keepMs: defaultKeepMs,
    codes: new Map(),
    lastCode: "",
    pauses: new Map(),
    alerts: { count: 0, ids: [] },
  };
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

/** @throws TypeError, RangeError */
export function requireChecked({ schema, output }: Checked): Checked {
  requireText("schema", schema);
  if (output !== undefined) requireText("output", output, workflowLimits.valueBytes);
  return { schema, output };
}

/** Moves one run between its states during one command, and keeps its job, its timer and the lists right. */
export class RunLifecycle {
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

  static of(all: Workflows, name: RunName, context: WorkflowContext): RunLifecycle | undefined {
    const workflow = all.get(name.workflow);
    const run = workflow?.runs.get(name.id);
    return workflow && run && new RunLifecycle(all, workflow, run, context);
  }

  /** @throws RangeError, QueueFull */
  static start(all: Workflows, { input, checked, ...name }: NewRun, context: WorkflowContext): RunLifecycle {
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
      history: [],
      open: undefined,
      openCount: 0,
      sizeBytes: 0,
    };
    if (checked !== undefined) run.checked = requireChecked(checked);
    workflow.runs.set(run.id, run);
    const lifecycle = new RunLifecycle(all, workflow, run, context);
    lifecycle.#list();
    // An input and its output may not fit into one job.
    lifecycle.#addJob(checked?.output === undefined ? [run.id, input, checked?.schema] : [run.id]);
    return lifecycle;
  }

  get name(): RunName {
    return { workflow: this.workflow.name, id: this.run.id };
  }

  enter(state: RunState): void {
    if (this.run.state === state) return;
    this.#unlist();
    this.run.state = state;
    if (this.run.pause !== undefined) this.run.pause = undefined;
    if (this.run.pausedBy !== undefined) this.run.pausedBy = undefined;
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
    this.run.job = "";
  }

  /** During a deploy, an old instance may pause a run after the last new one has started. So a timer tries it again, too. */
  pause(error: string): void {
    const { run } = this;
    this.enter("paused");
    const { pauses = 0 } = run;
    run.job = "";
    run.pause = error;
    run.pauses = pauses + 1;
    const delayMs = Math.min(resumeMs * 2 ** pauses, jobLimits.durationMs);
    this.#setTimer(this.context.after(delayMs).resume(this.name));
  }

  /** A failed run stays, with its open steps, until it is retried or removed. */
  end(state: "completed" | "failed" | "cancelled", outcome: StepOutcome): void {
    const { run, context } = this;
    this.enter(state);
    run.job = "";
    run.outcome = outcome;
    run.endedAt = context.now;
    this.keep();
    if (state !== "failed") this.closeSteps();
    if (run.parents === undefined) return;
    for (const name of run.parents) {
      const parent = RunLifecycle.of(this.all, name, context);
      if (parent?.run.token === name.token) parent.notify(name.key, { ...outcome });
    }
    run.parents = undefined;
  }

  /** When it is to be forgotten, by the present `keepMs`. */
  get keptUntil(): number {
    const { state, endedAt = Infinity } = this.run;
    return state === "failed" ? Infinity : endedAt + this.workflow.keepMs;
  }

  /** Sets the timer that forgets an ended run. */
  keep(): void {
    const delayMs = this.keptUntil - this.context.now;
    this.#setTimer(delayMs === Infinity ? undefined : this.context.after(delayMs).forget(this.name));
  }

  forget(): void {
    if (this.run.job !== "") this.alert();
    this.#setTimer(undefined);
    this.closeSteps();
    this.#unlist();
    this.workflow.runs.delete(this.run.id);
  }

  /** Stores the news of an open step, for the next answer to the run's instance. */
  arrive(key: string, outcome: StepOutcome | undefined): void {
    const step = this.run.open?.[key];
    if (step === undefined || step.outcome !== undefined) return;
    if (step.timer !== undefined) this.context.cancel(step.timer);
    step.timer = undefined;
    step.until = undefined;
    step.outcome = outcome;
    step.order = this.nextOrder();
    this.run.sizeBytes += outcome?.value.length ?? 0;
    if (partsOfKey(key).kind !== "signal") (this.run.arrived ??= new Set()).add(key);
  }

  nextOrder(): number {
    return (this.run.news = (this.run.news ?? 0) + 1);
  }

  /** The instance has acted on the news of a step. */
  acknowledge(key: string): void {
    const { arrived } = this.run;
    if (arrived?.delete(key) === true && arrived.size === 0) this.run.arrived = undefined;
  }

  /** Stores news that no report of the run has caused, and lets an instance act on it. */
  notify(key: string, outcome: StepOutcome | undefined): void {
    if (this.run.open?.[key] === undefined) return;
    this.arrive(key, outcome);
    if (partsOfKey(key).kind !== "signal" || this.run.listening?.has(key) === true) this.wake();
  }

  wake(): void {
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
    run.job = id;
    run.jobs += 1;
    run.hold = 0;
  }

  closeStep(key: string): void {
    this.acknowledge(key);
    this.run.openCount -= 1;
    if (this.run.openCount === 0) this.run.open = undefined;
    else delete this.run.open?.[key];
  }

  /** Drops its open steps. Its signals stay, so that one can see what it has not taken. */
  closeSteps(spared: readonly string[] = []): void {
    const { run } = this;
    if (run.listening !== undefined) run.listening = undefined;
    for (const [key, { timer }] of Object.entries(run.open ?? {})) {
      if (spared.includes(key)) continue;
      if (timer !== undefined) this.context.cancel(timer);
      this.closeStep(key);
    }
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
