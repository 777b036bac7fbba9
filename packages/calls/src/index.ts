/** The errors and options of calls, for code that handles them without a client. */
export type { CallOptions, QueryOptions } from "./options/admission.ts";
export {
  BarrierMissed,
  Cancelled,
  ChangeRefused,
  ChangesMissed,
  Closed,
  CommandRefused,
  InvalidValue,
  JobLost,
  LockLost,
  MachineHalted,
  MessagesMissed,
  NoQuorum,
  NotPermitted,
  Overloaded,
  SessionExpired,
  Timeout,
  TransactionExpired,
  UnreadableReply,
  WrongService,
  type ClientError,
} from "./errors/errors.ts";
