import { ConfigurationError } from "@synod/calls/internal";
import * as Data from "effect/Data";

/** A worker thread did not start, or ended during a call to it. */
export class ActorError extends Data.TaggedError("ActorError")<{
  /** The thread, named after its node and roles: `node 1 acceptor`. */
  readonly actor: string;
  readonly message: string;
  readonly cause?: unknown;
}> {
  /** The message of its storage, if that caused the error. Errors from a worker thread arrive without their class. */
  get storageFailure(): string | undefined {
    return this.cause instanceof Error && this.cause.name === "StorageError" ? this.cause.message : undefined;
  }
}

/** An executor refuses the layout of a program. A ConfigurationError would lose its message on the way between threads. */
export class ProgramRefused extends Error {
  override readonly name = "ProgramRefused";
}

/** Errors from a worker thread arrive without their class. */
export function startErrorOf(failure: ActorError): ActorError | ConfigurationError {
  const { cause } = failure;
  const isRefusal = cause instanceof Error && cause.name === "ProgramRefused";
  return isRefusal ? new ConfigurationError({ message: `machines: ${cause.message}` }) : failure;
}

/** Why a worker thread, or a node in it, has ended. Its cause is the error that the thread has not caught, if there is one. */
export class ThreadEnded extends Error {
  override readonly name = "ThreadEnded";
}

/** The cluster has no such node, or the node has no such role. */
export class UnknownActor extends Data.TaggedError("UnknownActor")<{
  readonly message: string;
}> {}

// Effect's errors print only their fields. These print like any other, with message, stack and cause.
for (const { prototype } of [ActorError, UnknownActor])
  Object.defineProperty(prototype, Symbol.for("nodejs.util.inspect.custom"), { value: undefined, writable: true });
