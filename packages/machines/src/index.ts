/** `defineMachine` and `jsonMachine` with their errors, and the names of the replica and of the key-value store. */
export { NotText, LimitError, addressRequest, encodeClose, encodeOpen, numberRead, QueryWriter } from "@synod/replica";
export { RequestWriter, ReplyReader, Replica, SnapshotMismatch, RefusalError, ReplyError } from "@synod/replica";
export { MachineError } from "@synod/replica";
export type { RequestHeader, Sender, Refusal, Reply, ReplyVisitor, ReplicaCounters, Respond } from "@synod/replica";
export type { ReplicaOptions, StateMachine, Recent, Touch } from "@synod/replica";
export { KeyValueMachine, newKeyValueMachine, newStore, encodeAppend, encodeCas, encodeCount } from "@synod/store";
export { encodeDelete, encodeGet, encodeKeys, encodePut, readBytes, readInteger, readKeys, readOk } from "@synod/store";
export { readValue, StoreError, readHistory } from "@synod/store";
export type { Entry, Listing, Data, StoreErrorReason, HistoryPage, KeyRange, KeyRecord } from "@synod/store";
export type { RangeRequest, RangeReply, Comparison, PutOperation, DeleteOperation, Transaction } from "@synod/store";
export type { OperationReply, TransactionReply, RevisionChanges, Retention, LeaseRecord } from "@synod/store";
export { jsonMachine, type JsonMachineOptions } from "./json/json-machine.ts";
export { defineMachine } from "./definition.ts";
export type { CommandContext, MachineDefinition, MachineOptions, QueryContext } from "./definition.ts";
export { InvalidInput, type StandardSchema } from "./standard-schema.ts";
export { CallAborted, QuotaExceeded } from "./errors.ts";
export { FinalError } from "./errors.ts";
export { RunCancelled, RunNotFound, StepTimeout } from "./errors.ts";
export { DuplicateKey, IndexNotReady, RowNotFound } from "./errors.ts";
export { table } from "./table.ts";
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
} from "./table-types.ts";
