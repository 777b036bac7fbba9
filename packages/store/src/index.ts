/** The key-value store as a state machine, and the bytes of its commands, queries and replies. */
export { KeyValueMachine, newKeyValueMachine, newStore } from "./machine.ts";
export { encodeAppend, encodeCas, encodeCount, encodeDelete, encodeGet, encodeKeys } from "./format/key-value.ts";
export { encodePut, readBytes, readInteger, readKeys, readOk, readValue } from "./format/key-value.ts";
export type { Entry, Listing } from "./format/key-value.ts";
export type { Data } from "./format/data.ts";
export type { KeyRange, KeyRecord, RangeRequest, RangeReply, Comparison, PutOperation } from "./format/types.ts";
export type { DeleteOperation, Transaction, OperationReply, TransactionReply } from "./format/types.ts";
export type { RevisionChanges, Retention, LeaseRecord } from "./format/types.ts";
export { StoreError, type StoreErrorReason } from "./format/store-error.ts";
export { readHistory, type HistoryPage } from "./watches/history.ts";
