/** The names that only Synod's own packages use. They may change in any release. */
export { abortedBy, onAbort, type Signal } from "./abort-listeners.ts";
export {
  admit,
  afterEarlierSteps,
  defaultDeadlineMs,
  lasting,
  type CallOptions,
  type QueryOptions,
  type WithAnySignal,
} from "./admission.ts";
export { abortWithoutContext, inContext, withoutContext } from "./async-context.ts";
export { promiseForCaller } from "./caller-stack.ts";
export type { ClientOf, QueryOf } from "./client-types.ts";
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
} from "./errors.ts";
export { escaped, visible } from "./escapes.ts";
export {
  queryOptions,
  rejectUnknown,
  requireKnown,
  signalOption,
  warnOfMisspelled,
  warnOnce,
  type Known,
} from "./known-options.ts";
export { leavable } from "./leavable.ts";
export { command, pauseMs, rethrow, until, type Link } from "./link.ts";
export { answerOf, MachineCalls } from "./machine-calls.ts";
export type { MachineSession } from "./machine-session.ts";
export { nearest } from "./nearest.ts";
export { amountOf, showValue } from "./numbers.ts";
export { passed, pause } from "./pause.ts";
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
} from "./routine.ts";
export { requireWanted, SharedCall } from "./shared-call.ts";
export { TaggedError } from "./tagged-error.ts";
export { idleTickMs, rareTickMs, realTime, whenLate, type Time } from "./time.ts";
