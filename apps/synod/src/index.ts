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
export type { CallOptions, QueryOptions, PutOptions, WriteOptions, WatchOptions, Change, Changes } from "@synod/client";
export type { ChangesOptions, KeyChange, RevisionChanges, Collection, CollectionChange } from "@synod/client";
export type { CollectionEntry, ListOptions, EntryPage, KeyPage, PageOptions, Keys, WithKeys } from "@synod/client";
export type { KeyRange, KeyRecord, OrderBy, RangeQuery, RangeRequest, RangeReply, Attempt } from "@synod/client";
export type { Transaction, TransactionRequest, TransactionReply, Comparison, ComparisonRequest } from "@synod/client";
export type { ComparisonTarget, Operation, OperationRequest, OperationReply, PutOperation } from "@synod/client";
export type { DeleteOperation, LeaseRecord, LeaseTerms, Retention } from "@synod/client";

// Locks and elections
export type { CoordinationClient, Lock, LockOptions, LockToken, LockHolder, HolderOptions, Held } from "@synod/client";
export type { Election, SemaphoreOptions, BarrierOptions, Registration, RegistrationOptions } from "@synod/client";

// Queues and schedules
export type { Queue, QueueOptions, QueueWorker, AddOptions, AddedJob, WorkOptions, CloseOptions } from "@synod/client";
export type { CompletedJob, JobInfo, JobListOptions, JobState } from "@synod/client";
export type { Job, JobCounts, JobOptions, DeadLetter, Schedule, ScheduledRun, ScheduleOptions } from "@synod/client";

// Workflows
export type { Run, RunState, RunStatus, RunSummary, SignalSchemas, StartedRun, StartOptions } from "@synod/client";
export type { CancelOptions, ScheduleHandler, StepAttempt, StepKind, StepOptions, StepStatus } from "@synod/client";
export type { RunListOptions, Workflow, WorkflowOf, WorkflowOptions } from "@synod/client";
export { RunCancelled, RunNotFound, StepTimeout } from "@synod/client";

// Machines
export { defineMachine, type CommandContext, type MachineDefinition, type MachineOptions } from "@synod/machines";
export type { QueryContext } from "@synod/machines";
export { jsonMachine, RefusalError, type JsonMachineOptions, type StateMachine } from "@synod/machines";
export { jsonCodec } from "@synod/client";
export type { ClientOf, MachineClient, MachineCodec } from "@synod/client";

// Inspecting
export type { Inspector, MachineSummary, QueueSummary, WorkflowSummary, ScheduleSummary } from "@synod/client";
export type { LockSummary, LockClient, StateOptions, StatePage, StateEntry, StateKey } from "@synod/client";
export type { ValueKind, ValueSummary } from "@synod/client";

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
export { FinalError } from "@synod/client";
export { LimitError, StoreError, InvalidInput, QueueFull, NoQuorum, Timeout, Overloaded } from "@synod/client";
export { Cancelled, SessionExpired, TransactionExpired, CommandRefused, UnreadableReply } from "@synod/client";
export { MachineHalted, NotPermitted, MessagesMissed, ChangesMissed, BarrierMissed, LockLost } from "@synod/client";
export { JobLost, InvalidValue, WrongService, Closed, ChangeRefused, Unreachable } from "@synod/client";
export { CallAborted, QuotaExceeded } from "@synod/client";
export type { StoreErrorReason, ClientError } from "@synod/client";

/** A node inside your service, and a client of its cluster: see `joinCluster` of `synod/node`, which is loaded on demand. */
export async function joinCluster(options?: JoinOptions): Promise<RemoteCluster> {
  return (await import("@synod/node")).joinCluster(options);
}
export type { JoinOptions };
