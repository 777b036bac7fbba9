/**
 * Clients of a cluster. There is one for each kind of service: `key-value/`, `messages/`, `transactions.ts`, `decrees.ts`
 * and `primary-backup.ts`. `base/` contains the common parts, and `session/` what a replicated state machine needs.
 */
export * from "./administrator.ts";
export { admit, type CallOptions, type QueryOptions } from "./base/admission.ts";
export type { Attempt } from "./key-value/attempt.ts";
export type { Changes, ChangesOptions } from "./key-value/changes.ts";
export * from "./session/connection.ts";
export * from "./decrees.ts";
export * from "./effect/key-value.ts";
export * from "./effect/machine.ts";
export type { StoreEffects, StoreFailure } from "./effect/store.ts";
export * from "./errors.ts";
export type { FollowOptions } from "./messages/following.ts";
export * from "./base/client-base.ts";
export * from "./key-value/key-value.ts";
export type { Collection, CollectionChange, CollectionEntry, ListOptions } from "./key-value/collection.ts";
export type { CollectionEffects } from "./effect/collection.ts";
export type { PutOptions } from "./key-value/expiring-put.ts";
export type { EntryPage, KeyPage, PageOptions } from "./key-value/pages.ts";
export type { ComparisonRequest, Keys, OperationRequest, TransactionRequest, WithKeys } from "./key-value/requests.ts";
export type { Election } from "./key-value/election.ts";
export { LocalClients } from "./local-clients.ts";
export type { Lock, LockOptions } from "./key-value/lock.ts";
export type { HolderOptions, LockHolder } from "./key-value/lock-holder.ts";
export * from "./session/machine-client.ts";
export type { MessageBatch, MessageView, VisitMessage } from "./messages/message-batch.ts";
export { MessageMemory } from "./messages/message-memory.ts";
export type { WriteMessage } from "./messages/message-writer.ts";
export * from "./messages/multicast.ts";
export * from "./primary-backup.ts";
export { LimitError, StoreError, type StoreErrorReason } from "@synod/machines";
export type {
  Comparison,
  ComparisonTarget,
  DeleteOperation,
  KeyChange,
  KeyRange,
  KeyRecord,
  LeaseRecord,
  Operation,
  OperationReply,
  OrderBy,
  PutOperation,
  RangeReply,
  RangeRequest,
  Retention,
  RevisionChanges,
  Transaction,
  TransactionReply,
} from "@synod/machines";
export { CoordinationClient } from "./key-value/coordination.ts";
export type { BarrierOptions } from "./key-value/barrier.ts";
export type { Registration, RegistrationOptions } from "./key-value/registration.ts";
export type { SemaphoreOptions } from "./key-value/semaphore.ts";
export type { Held } from "./key-value/tenure.ts";
export type { LockToken, WriteOptions } from "./key-value/write-options.ts";
export { connect, RemoteCluster, type ConnectOptions } from "./remote/connect.ts";
export * from "./remote/errors.ts";
export type { CopyProgress, JoiningOptions } from "./remote/joining.ts";
export * from "./session/session.ts";
export type * from "./session/session-options.ts";
export * from "./status.ts";
export { StoreClient, type LeaseTerms, type RangeQuery } from "./key-value/store.ts";
export * from "./transactions.ts";
export type { Change, WatchOptions } from "./key-value/watching.ts";
export type { ClientOf } from "./machines/types.ts";
export { InvalidInput } from "@synod/machines";
export type { CloseOptions } from "./jobs/handlers.ts";
export type { AddedJob, AddOptions, DeadLetter, Job, JobCounts, JobOptions } from "./jobs/queue.ts";
export type { Queue, QueueOptions, QueueWorker, WorkOptions } from "./jobs/queue.ts";
export type { Schedule, ScheduledRun, ScheduleOptions } from "./jobs/schedule.ts";
export { QueueFull } from "@synod/machines/internal";
