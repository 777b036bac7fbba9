/** The interface of state machines, and the replica that runs one with the sessions of its clients. */
export { RefusalError, ReplyError, MachineError, type StateMachine, type Recent, type Touch } from "./machine.ts";
export { NotText } from "./utf8.ts";
export { LimitError } from "./limit-error.ts";
export { addressRequest, encodeClose, encodeOpen, numberRead, QueryWriter, RequestWriter } from "./entries.ts";
export type { RequestHeader, Sender } from "./entries.ts";
export { ReplyReader, type Refusal, type Reply, type ReplyVisitor } from "./replies.ts";
export type { ReplicaCounters } from "./replica-counters.ts";
export type { Respond } from "./reads.ts";
export { Replica, type ReplicaOptions } from "./replica.ts";
export { SnapshotMismatch } from "./replica-snapshot.ts";
