/**
 * A call of a client as an effect: its errors are in the type, and an effect that is interrupted cancels its call.
 */
import {
  Cancelled,
  Closed,
  CommandRefused,
  MachineHalted,
  NoQuorum,
  NotPermitted,
  Overloaded,
  SessionExpired,
  Timeout,
  UnreadableReply,
} from "@synod/calls/internal";
import type { QueryOptions, ClientError } from "@synod/calls/internal";
import { LimitError } from "@synod/replica";
import * as Effect from "effect/Effect";

export type Failure = ClientError | LimitError;
/** The options of a read. */
export type Reading = Omit<QueryOptions, "signal">;

const failures = [
  NoQuorum,
  Timeout,
  Overloaded,
  Cancelled,
  SessionExpired,
  CommandRefused,
  UnreadableReply,
  MachineHalted,
  NotPermitted,
  Closed,
  LimitError,
];

/** Anything else that a call rejects with is a defect. */
export function call<Answer>(run: (signal: AbortSignal) => Promise<Answer>): Effect.Effect<Answer, Failure> {
  return Effect.tryPromise({ try: run, catch: (failure) => failure }).pipe(
    Effect.catch((failure) => (isFailure(failure) ? Effect.fail(failure) : Effect.die(failure))),
  );
}

export function isFailure(failure: unknown): failure is Failure {
  return failures.some((each) => failure instanceof each);
}
