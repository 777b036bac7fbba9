/**
 * What the page of `synod console` asks its server, and the answers. Times are in milliseconds since 1970.
 *
 *     GET  /api/VIEW?PARAMETERS                  answers with Views[VIEW]
 *     POST /api/ACTION, with Actions[ACTION]     answers with an Outcome
 *
 * Each request has the token in its header `authorization`. Any other status than 200 comes with a Refusal.
 */
import type { LockSummary } from "@synod/client";
import type { MachineSummary, TableSummary } from "@synod/executor/internal";
import type { QueueSummary, ScheduleSummary } from "@synod/jobs/internal";
import type { JobCounts, JobState } from "@synod/jobs/internal/worker";
import type { RunState, RunSummary, WorkflowSummary } from "@synod/workflows/internal";
import type { StepStatus } from "@synod/workflows/internal/worker";

export type {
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
  readonly machines: { readonly machines: readonly MachineSummary[]; readonly executorNode: number };
  /** `path` is a JSON array of keys. There is no summary if it leads nowhere, and a value only if that has no entries. */
  readonly state: Page<StateRow> & { readonly summary: string | undefined; readonly value: string | undefined };
  /** `key` is JSON: the first value of a key, or a list. There is a summary if the table exists, and a value if that is a row's whole key. */
  readonly table: Page<TableRow> & { readonly summary: TableSummary | undefined; readonly value: string | undefined };
  readonly queues: { readonly queues: readonly QueueSummary[] };
  readonly jobs: Page<JobRow> & { readonly counts: JobCounts };
  readonly job: { readonly job?: JobRow | undefined };
  readonly workflows: { readonly workflows: readonly WorkflowSummary[] };
  readonly runs: Page<RunSummary> & { readonly counts: RunCounts };
  readonly run: { readonly run?: RunDetails | undefined };
  readonly schedules: Page<ScheduleSummary>;
  readonly locks: { readonly locks: readonly LockSummary[] };
}

export interface Actions {
  readonly "retry-job": { readonly queue: string; readonly id: string };
  readonly "retry-run": RunName;
  readonly "cancel-run": RunName;
  readonly "force-cancel-run": RunName;
  readonly "remove-run": RunName;
  /** The value is JSON, in the form that the commands print. */
  readonly "signal-run": RunName & { readonly name: string; readonly value: string };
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

export interface StateRow {
  readonly key: string | number;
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
  readonly attempts?: number | undefined;
  readonly error?: string | undefined;
}

export type RunCounts = Readonly<Record<RunState, number>>;

export interface RunName {
  readonly workflow: string;
  readonly id: string;
}

export interface RunDetails extends RunSummary {
  readonly input: string;
  readonly result: string | undefined;
  /** A page of the steps that have ended, by default the last one, and the number of steps before and after it. */
  readonly steps: readonly StepStatus[];
  readonly earlier: number;
  readonly later: number;
  readonly waitsFor: readonly StepStatus[];
}
