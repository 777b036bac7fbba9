/** The key-value store as a state machine, and the bytes of its commands, queries and replies. */
export { KeyValueMachine, newKeyValueMachine, newStore } from "./machine.ts";
export {
  encodeAppend,
  encodeCas,
  encodeCount,
  encodeDelete,
  encodeEntries,
  encodeGet,
  encodeKeys,
  encodePut,
  readBytes,
  readEntries,
  readInteger,
  readKeys,
  readOk,
  readValue,
  type ChangePlace,
  type Entry,
  type Listing,
} from "./format/key-value.ts";
export { isBytes, keyData, largeValueData, valueData, type Data } from "./format/data.ts";
export { withoutSessions } from "./backup.ts";
export * from "./format/types.ts";
export { StoreError, type StoreErrorReason } from "./format/store-error.ts";
export * from "./format/commands.ts";
export { encodeHistory, readHistory, type HistoryPage, type HistoryRequest } from "./watches/history.ts";
export { mayWrite, requireSingleWrites } from "./revisions/transaction-writes.ts";
