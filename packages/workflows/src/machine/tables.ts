/**
 * The tables of the workflows. A run is one row, which is also its task. A short run needs no other: further rows have the pages of a long
 * history, and what the run waits for. They begin with its token, so those of one run lie together.
 */
import { byStage, lines, taskColumns, ticketColumns, type Task, type Ticket } from "@synod/jobs/internal";
import { builtInTables, table, withColumns, type BuiltInContext, type TablesOf } from "@synod/machines/internal";
import type { FailedStep, OpenStep, RunName, RunState, StoredSignal } from "./history.ts";

/** Times are in milliseconds since 1970. Most runs sleep or have ended, so what only some need is optional. */
export interface StoredRun extends Task, FamilyMember {
  /** Tells it from other runs that had this id. The ids of its children begin with it. */
  readonly token: string;
  readonly startedAt: number;
  /** The number of runs that its workflow has started before it. */
  readonly number: number;
  /** How often it has continued with a new history. */
  generation?: number;
  tags?: Tags;
  state: RunState;
  /** 0 until an instance has taken it, and then 1 plus the number of its reports. */
  revision: number;
  /** The number of entries of its history, of which the input is the first. */
  entries: number;
  /** The last entries. The `paged` ones before them are in pages. */
  tail: string;
  paged?: number | undefined;
  /** The size of its outcomes and signals. */
  sizeBytes: number;
  /** The number of its open steps. */
  steps?: number;
  /** One of them, if that is a first attempt under way. Most runs have no other, and so need no row for it. */
  stepKey?: string | undefined;
  stepNumber?: number | undefined;
  stepStartedAt?: number | undefined;
  /** The numbers of its rows in these tables, so that most commands need not look there. */
  agenda?: number;
  listeners?: number;
  signals?: number;
  waiters?: number;
  /** The number of its steps in a backoff, and whether it is listed for these. */
  backoffs?: number;
  isRetrying?: boolean;
  /** How many of its open steps and entries are of the kind `start`. They do not count for the limit. */
  starts?: number;
  /** The last `order` that it has given out. */
  news?: number;
  /** The revision that has last opened a child. */
  childrenAt?: number;
  /** The number of events that it has emitted, and the size of those that it keeps. */
  events?: number;
  eventBytes?: number;
  /** The run whose child it is. */
  parent?: KnownRun;
  /** The number of slots that it has given to children. */
  children?: number | undefined;
  /** Until its function has gone on: the code whose usual first steps its start has opened. */
  expectedBy?: string | undefined;
  isCancelling?: boolean;
  endedAt?: number | undefined;
  /** Its encoded result or error, once it has ended. */
  outcome?: string | undefined;
  /** Why it is paused, or has no result. */
  error?: string | undefined;
  /** The version of the function that has failed it. */
  failedBy?: string | undefined;
  /** How often it was paused since an instance has started, and by which versions of the function since it last went on. */
  pauses?: number;
  pausedBy?: readonly string[] | undefined;
}

export type Tags = Readonly<Record<string, string>>;

export interface OfRun {
  readonly token: string;
}

/** Another run may have its id later. */
export interface KnownRun extends OfRun, RunName {}

export interface HistoryPage extends OfRun {
  /** The positions of its first entry, and of the one after its last. */
  readonly first: number;
  readonly end: number;
  readonly text: string;
}

/** The news of a run count in the order of their times, and then of their numbers. */
export interface Moment {
  readonly at: number;
  readonly order: number;
}

export interface StoredStep extends OfRun, Ticket, Omit<OpenStep, "until" | "isOver" | "limit"> {
  /** The revision of the run that has opened it. */
  readonly revision: number;
  /** When its outcome has arrived, or when its sleep, timeout or backoff ends. */
  readonly at?: number | undefined;
  readonly order?: number | undefined;
  /** The outcome of a call or child, until it is in the history. */
  readonly value?: string | undefined;
  readonly error?: string | undefined;
  /** The signal that an operator has sent to it. */
  answer?: Pick<StoredSignal, "name" | "order"> | undefined;
  /** The id of the child that it has started. */
  readonly child?: string | undefined;
}

/** An open step that has news, or will have. A wait is in the agenda only while it listens. */
export interface AgendaItem extends OfRun, Moment {
  readonly key: string;
}

/** A wait that may take a signal, or a step that one stops. */
export interface Listener extends OfRun, Pick<StoredStep, "key" | "revision"> {
  readonly names: readonly string[];
  readonly order: number;
}

export interface SignalRow extends OfRun, StoredSignal, Moment {}

/** A run, or the stub of one that has ended, in the tree that a cancel goes through. */
export interface FamilyMember extends OfRun {
  /** The token of the member that it is cancelled with, and its slot there. */
  above?: string | undefined;
  slot?: number | undefined;
  /** Whether a cancel has been sent to its children. */
  passesCancel?: boolean | undefined;
}

/** A stub has no name. */
export interface ChildSlot extends OfRun, Partial<RunName> {
  readonly slot: number;
  readonly relative: string;
}

/** A run whose step waits for this one. */
export interface WaitingRun extends OfRun, RunName {
  readonly relative: string;
  readonly key: string;
  readonly generation?: number | undefined;
}

/** Events of one attempt, up to the offset `end`. */
export interface EventBatch extends OfRun {
  readonly end: number;
  readonly key: string;
  readonly generation: number;
  readonly values: readonly string[];
  /** Whether it begins an attempt, and an earlier one has emitted events. */
  readonly isRepeat: boolean;
}

/** A step that has emitted events, and has no result. It outlasts the step's failure, which a retry removes from the history. */
export interface Emitter extends OfRun {
  readonly key: string;
  /** Whether another attempt was asked for since. */
  readonly isOutdated: boolean;
}

/** Sorts the runs with a tag as `byState` sorts all. */
export interface TaggedRun extends Pick<StoredRun, "queue" | "state" | "startedAt" | "number" | "id"> {
  readonly name: string;
  readonly value: string;
}

export interface FailedStepRow extends OfRun, FailedStep {
  readonly order: number;
}

/** With the number of runs in each state. */
export interface StoredWorkflow extends Record<RunState, number> {
  readonly name: string;
  started: number;
  /** The runs under way that have a step in a backoff. */
  retrying: number;
  keepMs: number;
  /** The version of the instance that has started last. */
  lastCode: string;
}

/** A version of a workflow's function. */
export interface StoredCode {
  readonly workflow: string;
  readonly code: string;
  /** Its place by its first deploy. */
  readonly order: number;
  /** The version that was deployed when it came; empty for the first. */
  readonly before: string;
  /** How often it has paused a run. */
  readonly pauses: number;
}

/** What the instances of a workflow follow with one long poll. */
export interface Alerts {
  readonly workflow: string;
  /** The last runs that got news while an instance had them, and the number of all such events. */
  readonly ids: readonly string[];
  readonly count: number;
  /** How often a run was paused. */
  readonly pauses: number;
}

const runColumns = [
  ...taskColumns,
  ...(["token", "startedAt", "number", "state", "revision", "entries", "tail", "paged", "sizeBytes"] as const),
  ...(["steps", "stepKey", "stepNumber", "stepStartedAt", "agenda", "listeners", "signals", "children"] as const),
  ...(["waiters", "starts", "news", "childrenAt", "parent", "isCancelling", "endedAt", "outcome", "error"] as const),
  ...(["failedBy", "pauses", "pausedBy", "expectedBy"] as const),
  ...ticketColumns,
  ...([
    "tags",
    "trace",
    "generation",
    "events",
    "eventBytes",
    "above",
    "slot",
    "passesCancel",
    "backoffs",
    "isRetrying",
  ] as const),
] as const;

export const workflowTables = builtInTables({
  runs: withColumns(
    table<StoredRun>()({
      key: ["queue", "id"],
      indexes: { byStage, byState: ["queue", "state", "startedAt", "number"] },
    }),
    runColumns,
  ),
  pages: table<HistoryPage>()({ key: ["token", "end"] }),
  steps: table<StoredStep>()({ key: ["token", "key"] }),
  agenda: table<AgendaItem>()({ key: ["token", "at", "order"] }),
  listeners: table<Listener>()({ key: ["token", "key"] }),
  signals: table<SignalRow>()({ key: ["token", "name", "order"] }),
  children: table<ChildSlot>()({ key: ["token", "slot"] }),
  stubs: table<FamilyMember>()({ key: "token" }),
  waiters: table<WaitingRun>()({ key: ["token", "relative", "key"] }),
  failedSteps: table<FailedStepRow>()({ key: ["token", "order"] }),
  events: withColumns(table<EventBatch>()({ key: ["token", "end"] }), [
    "token",
    "end",
    "key",
    "generation",
    "values",
    "isRepeat",
  ]),
  emitters: table<Emitter>()({ key: ["token", "key"] }),
  tagged: withColumns(table<TaggedRun>()({ key: ["queue", "name", "value", "state", "startedAt", "number"] }), [
    "queue",
    "name",
    "value",
    "state",
    "startedAt",
    "number",
    "id",
  ]),
  lines,
  workflows: withColumns(table<StoredWorkflow>()({ key: "name" }), [
    "name",
    "running",
    "waiting",
    "paused",
    "completed",
    "failed",
    "cancelled",
    "started",
    "keepMs",
    "lastCode",
    "retrying",
  ]),
  codes: table<StoredCode>()({ key: ["workflow", "code"] }),
  alerts: table<Alerts>()({ key: "workflow" }),
});

export type WorkflowTables = TablesOf<typeof workflowTables>;

export type WorkflowContext = BuiltInContext<
  "alarm" | "checkLease" | "refill" | "resumePaused" | "cancelChildren" | "retryChild" | "dropEvents"
>;
