/** What a program imports from `synod`. Each package has an entry of its own, such as `synod/node`. */
import type { RemoteCluster } from "@synod/client";
import type { JoinOptions } from "@synod/node";

// Clusters
export { Cluster, type ClusterOptions, type MachineSource, type Recovered } from "@synod/cluster";
export { connect, RemoteCluster, AdministratorClient } from "@synod/client";
export type { ConnectOptions, JoiningOptions, CopyProgress, ClusterStatus, RoleState } from "@synod/client";
export type { AdministratorOptions, ChangeMade } from "@synod/client";

// The store
export { KeyValueClient } from "@synod/client";
export type { CallOptions, QueryOptions } from "@synod/calls/internal";
export type { PutOptions, WriteOptions, WatchOptions, Change, Changes } from "@synod/client";
export type { ChangesOptions, Collection, CollectionChange } from "@synod/client";
export type { KeyChange } from "@synod/store/internal";
export type { RevisionChanges } from "@synod/store";
export type { CollectionEntry, ListOptions, EntryPage, KeyPage, PageOptions, Keys, WithKeys } from "@synod/client";
export type { KeyRange, KeyRecord, RangeRequest, RangeReply } from "@synod/store";
export type { OrderBy } from "@synod/store/internal";
export type { RangeQuery, Attempt } from "@synod/client";
export type { Transaction, TransactionReply, Comparison } from "@synod/store";
export type { TransactionRequest, ComparisonRequest } from "@synod/client";
export type { ComparisonTarget, Operation } from "@synod/store/internal";
export type { OperationRequest } from "@synod/client";
export type { OperationReply, PutOperation } from "@synod/store";
export type { DeleteOperation, LeaseRecord, Retention } from "@synod/store";
export type { LeaseTerms } from "@synod/client";

// Locks and elections
export type { CoordinationClient, Lock, LockOptions, LockToken, LockHolder, HolderOptions, Held } from "@synod/client";
export type { Election, SemaphoreOptions, BarrierOptions, Registration, RegistrationOptions } from "@synod/client";

// Queues and schedules
export type {
  Queue,
  QueueOptions,
  QueueWorker,
  AddOptions,
  WorkOptions,
  CloseOptions,
} from "@synod/jobs/internal/worker";
export type { AddedJob } from "@synod/machines/internal";
export type { CompletedJob, JobInfo, JobListOptions, JobState } from "@synod/jobs/internal/worker";
export type { Job, JobCounts, DeadLetter, Schedule, ScheduledRun, ScheduleOptions } from "@synod/jobs/internal/worker";
export type { FlowOptions, JobOptions } from "@synod/machines/internal";

// Workflows
export type { Run, RunStatus, SignalSchemas, StartedRun, StartOptions } from "@synod/workflows/internal/worker";
export type { RunState, RunSummary } from "@synod/workflows/internal";
export type {
  CancelOptions,
  EventOptions,
  RunEvent,
  StepAttempt,
  StepOptions,
  StepStatus,
} from "@synod/workflows/internal/worker";
export type { ScheduleHandler } from "@synod/jobs/internal/worker";
export type { StepKind } from "@synod/workflows/internal";
export type { RunListOptions, Workflow, WorkflowOf, WorkflowOptions } from "@synod/workflows/internal/worker";
export { RunCancelled, RunNotFound, StepTimeout } from "@synod/machines/internal";

// Machines
export { defineMachine, table } from "@synod/machines/internal";
export type {
  Index,
  ReadonlyTable,
  RowPage,
  RowPageOptions,
  RowRange,
  Table,
  TableDefinition,
  TableOptions,
  TablesOf,
  TableWrites,
  UniqueIndex,
} from "@synod/machines/internal";
export type { CommandContext, MachineDefinition, MachineOptions } from "@synod/machines/internal";
export type { QueryContext } from "@synod/machines/internal";
export { jsonMachine, type JsonMachineOptions } from "@synod/machines/internal";
export { RefusalError, type StateMachine } from "@synod/replica";
export { jsonCodec } from "@synod/client";
export type { ClientOf } from "@synod/calls/internal";
export type { MachineClient, MachineCodec } from "@synod/client";

// Inspecting
export type { Inspector } from "@synod/client";
export type { MachineSummary } from "@synod/executor/internal";
export type { QueueSummary, ScheduleSummary } from "@synod/jobs/internal";
export type { WorkflowSummary } from "@synod/workflows/internal";
export type { LockSummary, LockClient, RowsOptions, SchedulesOptions, StateOptions } from "@synod/client";
export type { StatePage, StateEntry, StateKey } from "@synod/executor/internal";
export type { ValueKind, ValueSummary } from "@synod/executor/internal";

// Effect
export { ClusterService, keyValueLayer } from "@synod/cluster";
export { KeyValue } from "@synod/client";
export type { StoreEffects, StoreFailure, CollectionEffects, ElectionEffects } from "@synod/client";

// Clients of the other protocols
export { DecreeClient, MulticastClient, PrimaryClient, TransactionClient } from "@synod/client";
export type { DecreeClientOptions, TransactionClientOptions, MulticastClientOptions } from "@synod/client";
export type { FollowOptions, MessageBatch, MessageView, VisitMessage, WriteMessage } from "@synod/client";

// The parts below a client
export { Connection, Session } from "@synod/client";
export type { ClientBase, ClientPlace, ConnectionOptions, SessionOptions } from "@synod/client";
export type { SessionCounters } from "@synod/client";

// Errors
export { ConfigurationError, type StartError } from "@synod/cluster";
export { FinalError } from "@synod/machines/internal";
export { LimitError } from "@synod/replica";
export { StoreError } from "@synod/store";
export { InvalidInput, QueueFull } from "@synod/machines/internal";
export { NoQuorum, Timeout, Overloaded } from "@synod/calls/internal";
export { Cancelled, SessionExpired, TransactionExpired, CommandRefused, UnreadableReply } from "@synod/calls/internal";
export {
  MachineHalted,
  NotPermitted,
  MessagesMissed,
  ChangesMissed,
  BarrierMissed,
  LockLost,
} from "@synod/calls/internal";
export { JobLost, InvalidValue, WrongService, Closed, ChangeRefused } from "@synod/calls/internal";
export { Unreachable } from "@synod/client";
export { CallAborted, QuotaExceeded, DuplicateKey, IndexNotReady, RowNotFound } from "@synod/machines/internal";
export type { StoreErrorReason } from "@synod/store";
export type { ClientError } from "@synod/calls/internal";

/** A node inside your service, and a client of its cluster: see `joinCluster` of `synod/node`, which is loaded on demand. */
export async function joinCluster(options?: JoinOptions): Promise<RemoteCluster> {
  return (await import("@synod/node")).joinCluster(options);
}
export type { JoinOptions };
