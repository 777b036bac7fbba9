/** The interface of state machines, and the replica that runs one with the sessions of its clients. */
export * from "./machine.ts";
export { illFormed, IllFormedText, NotText } from "./utf8.ts";
export { LimitError } from "./limit-error.ts";
export { newInterference } from "./interference.ts";
export {
  addressRequest,
  encodeClose,
  encodeOpen,
  encodeRead,
  isRead,
  numberRead,
  queriesOf,
  QueryWriter,
  RequestWriter,
  type RequestHeader,
  type Sender,
} from "./entries.ts";
export { ReplyReader, type Refusal, type Reply, type ReplyVisitor } from "./replies.ts";
export type { ReplicaCounters } from "./replica-counters.ts";
export type { Respond } from "./reads.ts";
export { Replica, type ReplicaOptions } from "./replica.ts";
export { SnapshotMismatch } from "./replica-snapshot.ts";
