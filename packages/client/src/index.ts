/**
 * Clients of a cluster. There is one for each kind of service: `key-value/`, `messages/`, `transactions.ts`, `decrees.ts`
 * and `primary-backup.ts`. `base/` contains the common parts, and `session/` what a replicated state machine needs.
 */
export { AdministratorClient, type AdministratorOptions, type ChangeMade } from "./administrator.ts";
export type { CallOptions, QueryOptions } from "@synod/calls/internal";
export type { Attempt } from "./key-value/attempt.ts";
export type { Changes, ChangesOptions } from "./key-value/changes.ts";
export { Connection, type ConnectionOptions } from "./session/connection.ts";
export { DecreeClient, type DecreeClientOptions } from "./decrees.ts";
export { KeyValue, type ElectionEffects } from "./effect/key-value.ts";
export type { StoreEffects, StoreFailure } from "./effect/store.ts";
export { NoQuorum, Timeout, Overloaded, Cancelled, SessionExpired, TransactionExpired } from "@synod/calls/internal";
export { CommandRefused, UnreadableReply, MachineHalted, NotPermitted, MessagesMissed } from "@synod/calls/internal";
export {
  ChangesMissed,
  BarrierMissed,
  LockLost,
  JobLost,
  InvalidValue,
  WrongService,
  Closed,
} from "@synod/calls/internal";
export { ChangeRefused } from "@synod/calls/internal";
export type { ClientError } from "@synod/calls/internal";
export type { FollowOptions } from "./messages/following.ts";
export type { ClientPlace, ClientBase } from "./base/client-base.ts";
export { KeyValueClient } from "./key-value/key-value.ts";
export type { Collection, CollectionChange, CollectionEntry, ListOptions } from "./key-value/collection.ts";
export type { CollectionEffects } from "./effect/collection.ts";
export type { PutOptions } from "./key-value/write-options.ts";
export type { EntryPage, KeyPage, PageOptions } from "./key-value/pages.ts";
export type { ComparisonRequest, Keys, OperationRequest, TransactionRequest, WithKeys } from "./key-value/requests.ts";
export type { Election } from "./key-value/election.ts";
export type { Lock, LockOptions } from "./key-value/lock.ts";
export type { HolderOptions, LockHolder } from "./key-value/lock-holder.ts";
export { jsonCodec, type MachineCodec, type MachineClient } from "./session/machine-client.ts";
export type { MessageBatch, MessageView, VisitMessage } from "./messages/message-batch.ts";
export type { WriteMessage } from "./messages/message-writer.ts";
export { MulticastClient, type MulticastClientOptions } from "./messages/multicast.ts";
export { PrimaryClient } from "./primary-backup.ts";
export { LimitError } from "@synod/replica";
export { StoreError, type StoreErrorReason } from "@synod/store";
export type {
  Comparison,
  ComparisonTarget,
  DeleteOperation,
  KeyChange,
  KeyRange,
  KeyRecord,
} from "@synod/store/internal";
export type { LeaseRecord, Operation, OperationReply, OrderBy, PutOperation, RangeReply } from "@synod/store/internal";
export type { RangeRequest, Retention, RevisionChanges, Transaction, TransactionReply } from "@synod/store";
export type { CoordinationClient } from "./key-value/coordination.ts";
export type { BarrierOptions } from "./key-value/barrier.ts";
export type { Registration, RegistrationOptions } from "./key-value/registration.ts";
export type { SemaphoreOptions } from "./key-value/lock.ts";
export type { Held } from "./key-value/tenure.ts";
export type { LockToken, WriteOptions } from "./key-value/write-options.ts";
export { connect, RemoteCluster, type ConnectOptions } from "./remote/connect.ts";
export { Unreachable } from "./remote/errors.ts";
export type { CopyProgress, JoiningOptions } from "./remote/joining.ts";
export { Session } from "./session/session.ts";
export type { SessionOptions, SessionCounters } from "./session/session-options.ts";
export type { ClusterStatus, RoleState } from "./status.ts";
export type { LeaseTerms, RangeQuery } from "./key-value/store.ts";
export { TransactionClient, type TransactionClientOptions } from "./transactions.ts";
export type { Change, WatchOptions } from "./key-value/watching.ts";
export type { ClientOf } from "@synod/calls/internal";
export { CallAborted, InvalidInput, QuotaExceeded } from "@synod/machines/internal";
export { DuplicateKey, IndexNotReady, RowNotFound } from "@synod/machines/internal";
export type { CloseOptions } from "@synod/jobs/internal/worker";
export type { AddedJob, FlowOptions, JobOptions } from "@synod/machines/internal";
export type { AddOptions, DeadLetter, Job, JobCounts } from "@synod/jobs/internal/worker";
export type { CompletedJob, JobInfo, JobListOptions, JobState } from "@synod/jobs/internal/worker";
export type { Queue, QueueOptions, QueueWorker, WorkOptions } from "@synod/jobs/internal/worker";
export type { Schedule, ScheduledRun, ScheduleOptions } from "@synod/jobs/internal/worker";
export { FinalError, QueueFull } from "@synod/machines/internal";
export type { ScheduleHandler } from "@synod/jobs/internal/worker";
export type { Run, SignalSchemas, StartedRun, StepAttempt, StepOptions } from "@synod/workflows/internal/worker";
export type { WorkflowOptions } from "@synod/workflows/internal/worker";
export type { EventOptions, RunEvent } from "@synod/workflows/internal/worker";
export type { RunStatus, StartOptions, StepStatus, Workflow, WorkflowOf } from "@synod/workflows/internal/worker";
export type { RunState, RunSummary, StepKind } from "@synod/workflows/internal";
export { RunCancelled, RunNotFound, StepTimeout } from "@synod/machines/internal";
export type {
  Inspector,
  LockClient,
  LockSummary,
  RowsOptions,
  SchedulesOptions,
  StateOptions,
} from "./inspection/inspector.ts";
export type { MachineSummary } from "@synod/executor/internal";
export type { QueueSummary, ScheduleSummary } from "@synod/jobs/internal";
export type { WorkflowSummary } from "@synod/workflows/internal";
export type { StateEntry, StateKey, StatePage, ValueKind, ValueSummary } from "@synod/executor/internal";
export type { CancelOptions, RunListOptions } from "@synod/workflows/internal/worker";
