/** The names that only Synod's own packages use. They may change in any release. */
export { ConfigurationError } from "./errors/configuration-error.ts";
export { abortedBy, onAbort, type Signal } from "./options/abort-listeners.ts";
export {
  admit,
  afterEarlierSteps,
  defaultDeadlineMs,
  lasting,
  type CallOptions,
  type QueryOptions,
  type WithAnySignal,
} from "./options/admission.ts";
export { abortWithoutContext, inContext, withoutContext } from "./waiting/async-context.ts";
export { promiseForCaller } from "./errors/caller-stack.ts";
export type { ClientOf, QueryOf } from "./machines/client-types.ts";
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
export { escaped, visible } from "./errors/escapes.ts";
export {
  queryOptions,
  rejectUnknown,
  requireKnown,
  signalOption,
  warnOfMisspelled,
  warnOnce,
  type Known,
} from "./options/known-options.ts";
export { leavable } from "./waiting/leavable.ts";
export { command, pauseMs, rethrow, until, type Link } from "./machines/link.ts";
export { answerOf } from "./machines/call.ts";
export { MachineCalls } from "./machines/machine-calls.ts";
export type { MachineSession } from "./machines/machine-session.ts";
export { nearest } from "./options/nearest.ts";
export { amountOf, showValue } from "./options/numbers.ts";
export { passed, pause } from "./waiting/pause.ts";
export {
  answerTo,
  both,
  eachAs,
  eachOf,
  nextOf,
  promiseOf,
  resultOf,
  run,
  Wait,
  type Routine,
  type RoutineStream,
} from "./waiting/routine.ts";
export { requireWanted, SharedCall } from "./waiting/shared-call.ts";
export { TaggedError } from "./errors/tagged-error.ts";
export { idleTickMs, rareTickMs, realTime, whenLate, type Time } from "./waiting/time.ts";
