/**
 * What the page of `synod console` asks its server, and the answers. Times are in milliseconds since 1970.
 *
 *     GET  /api/VIEW?PARAMETERS                  answers with Views[VIEW]
 *     POST /api/ACTION, with Actions[ACTION]     answers with an Outcome; `select` with a Selected
 *
 * Each request has the token in its header `authorization`. Any other status than 200 comes with a Refusal.
 */
import type { LockClient, LockSummary } from "@synod/client";
import type { MachineSummary, TableSummary, ValueKind } from "@synod/executor/internal";
import type { AwaitedLimit, QueueSummary, ScheduleSummary } from "@synod/jobs/internal";
import type { JobState } from "@synod/jobs/internal/worker";
import type { RunState, RunSummary, WorkflowSummary } from "@synod/workflows/internal";
import type { StepStatus } from "@synod/workflows/internal/worker";

export type {
  AwaitedLimit,
  LockClient,
  JobState,
  QueueSummary,
  ScheduleSummary,
  WorkflowSummary,
  RunState,
  RunSummary,
  StepStatus,
  TableSummary,
};

export interface Views {
  readonly session: { readonly cluster: string; readonly mayWrite: boolean };
  readonly nodes: { readonly nodes: readonly NodeRow[]; readonly lacksLeader: boolean };
  /** There are no problems to list if the cluster runs in the process of the server, which the doctor cannot examine. */
  readonly findings: { readonly problems?: readonly Finding[] | undefined };
  readonly keys: Page<KeyRow> & { readonly count: number };
  readonly key: KeyDetails;
  /** The value that `revision` has put, if the store still has it. */
  readonly version: { readonly value: string | undefined };
  readonly machines: { readonly machines: readonly MachineSummary[]; readonly executorNode: number };
  /** `path` is a JSON array of steps. There is no summary if it leads nowhere, and a value only if that has no entries. */
  readonly state: Page<StateRow> & {
    readonly kind: ValueKind | undefined;
    readonly summary: string | undefined;
    readonly value: string | undefined;
  };
  /** `key` is JSON: the first value of a key, or a list. There is a summary if the table exists, and a value if that is a row's whole key. */
  readonly table: Page<TableRow> & { readonly summary: TableSummary | undefined; readonly value: string | undefined };
  readonly queues: Page<QueueSummary>;
  /** Without a `state`, it takes the one that most needs an operator. */
  readonly jobs: Page<JobRow> & { readonly state: JobGroup; readonly counts: Readonly<Record<JobGroup, number>> };
  readonly job: { readonly job?: JobRow | undefined };
  readonly workflows: Page<WorkflowSummary>;
  /** `tags` is a JSON object. The counts are those of all runs, whatever their tags. */
  readonly runs: Page<RunSummary> & { readonly counts: Readonly<Record<RunGroup | "all", number>> };
  readonly run: { readonly run?: RunDetails | undefined };
  /** The whole result of a `step`, or the value of a `signal` in the inbox. Both are positions, and `begins` is the text of its Line. */
  readonly "run-value": { readonly value: string | undefined };
  readonly bulk: BulkProgress;
  readonly schedules: Page<ScheduleSummary>;
  readonly locks: Page<LockRow>;
}

export interface Actions {
  readonly "retry-job": JobName;
  readonly "remove-job": JobName;
  readonly "retry-run": ShownRun;
  readonly "cancel-run": ShownRun;
  readonly "force-cancel-run": ShownRun;
  readonly "remove-run": ShownRun;
  /** `since` is the start of the wait. The value is JSON, in the form that the commands print. */
  readonly "signal-run": RunName & { readonly name: string; readonly since: string; readonly value: string };
  /** Remembers the jobs or runs that match now, and changes nothing. */
  readonly select: ListFilter;
  /** Begins the work on a selection, which the view `bulk` then shows. */
  readonly apply: { readonly selection: string; readonly action: BulkAction };
  readonly stop: { readonly selection: string };
}

export type AnswerTo<Action extends keyof Actions> = Action extends "select" ? Selected : Outcome;

/** The parameters of the view `jobs` or `runs`. */
export type ListFilter =
  | { readonly queue: string; readonly state: string }
  | { readonly workflow: string; readonly state: string | undefined; readonly tags: string | undefined };

export type BulkAction = "retry" | "cancel" | "force-cancel" | "remove";

export interface Selected {
  readonly selection: string;
  readonly count: number;
}

export interface BulkProgress {
  readonly filter: ListFilter;
  readonly action: BulkAction;
  readonly state: "running" | "completed" | "stopped" | "failed";
  readonly error: string | undefined;
  readonly count: number;
  readonly done: number;
  /** Those that were not in a state for the action. */
  readonly skipped: number;
  readonly refused: number;
  readonly firstRefusal: string | undefined;
}

export interface Outcome {
  /** False if the job or run was no longer in a state for this action. */
  readonly isDone: boolean;
}

export interface Refusal {
  readonly error: string;
}

export interface Page<Row> {
  readonly rows: readonly Row[];
  /** The parameter `from` of the next page. */
  readonly next?: string | undefined;
}

/** The beginning of a list, and the length of all of it. */
export interface Some<Item> {
  readonly first: readonly Item[];
  readonly count: number;
}

/** A value as JSON, or the beginning of that. */
export interface Line {
  readonly text: string;
  readonly isCut: boolean;
}

export interface LockRow extends Omit<LockSummary, "holders" | "waiters"> {
  readonly holders: Some<LockClient>;
  readonly waiters: Some<LockClient>;
}

export interface NodeRow {
  readonly node: number;
  readonly address: string | undefined;
  readonly state: "leader" | "member" | "down" | "no member";
  readonly failure: string | undefined;
  /** The last slot that it has applied, and how many chosen ones it has not. */
  readonly appliedSlot: number | undefined;
  readonly lagSlots: number | undefined;
  readonly logBytes: number | undefined;
}

export interface Finding {
  readonly severity: "critical" | "warning";
  readonly problem: string;
  readonly remedy: string;
}

export interface KeyRow {
  /** The parameters of the view `key`: a key that is not text is in base64. */
  readonly name: { readonly key: string } | { readonly base64: string };
  readonly key: string;
  readonly value: string;
}

export interface KeyDetails {
  readonly value: string | undefined;
  /** The newest come first. A deletion has no value. */
  readonly changes: readonly {
    readonly revision: number;
    readonly at?: number | undefined;
    readonly value?: string | undefined;
  }[];
  readonly omitted: number;
  /** The oldest revision that the store still has. */
  readonly begin: number;
}

/** The key of an entry, or a text that stands for a key or a member by its value. */
export type StateStep = string | number | { readonly find: string };

export interface StateRow {
  readonly step: StateStep;
  readonly label: string;
  /** The whole value, or its kind and size. */
  readonly value: string;
}

export interface TableRow {
  /** The parameter `key` that leads to it. */
  readonly key: string;
  /** The beginning of the row. */
  readonly value: string;
}

export interface JobRow {
  readonly id: string;
  readonly state: JobState | "completed";
  readonly data?: string | undefined;
  readonly key?: string | undefined;
  readonly limit?: AwaitedLimit | undefined;
  readonly attempts?: number | undefined;
  readonly error?: string | undefined;
  readonly backoff?: { readonly error: string; readonly nextAt: number } | undefined;
}

/** What a list is filtered by. Those that are retrying or unserved also count for their states. */
export type JobGroup = JobState | "retrying";
export type RunGroup = RunState | "retrying" | "unserved";

export interface JobName {
  readonly queue: string;
  readonly id: string;
}

export interface RunName {
  readonly workflow: string;
  readonly id: string;
}

/** Its start tells it from a later run with its id. */
export interface ShownRun extends RunName {
  readonly startedAt: string;
}

export interface RunDetails extends RunSummary {
  readonly input: string;
  readonly result: string | undefined;
  /** A page of the steps, by default the last one, and the number of steps before and after it. Those that have ended come first. */
  readonly steps: readonly StepRow[];
  readonly earlier: number;
  readonly later: number;
  /** The signals that it listens for, each with the start of its wait. */
  readonly awaited: readonly { readonly name: string; readonly since: number }[];
  readonly limit: AwaitedLimit | undefined;
  readonly inbox: Some<{ readonly name: string; readonly value: Line }>;
  readonly parent: RunName | undefined;
  /** They begin at the position `from`. */
  readonly children: Page<RunName> & { readonly count: number };
  readonly continuations: number;
  /** Why it cannot be retried, if it has failed. */
  readonly retryRefusal: string | undefined;
}

export interface StepRow extends Omit<StepStatus, "result" | "signals"> {
  readonly result: Line | undefined;
}
