/** The errors whose classes reach every caller. */
import type { ErrorClasses } from "./definition.ts";
import { InvalidInput } from "./standard-schema.ts";

/** A command, query or migration has not ended by itself. It has changed nothing. */
export class CallAborted extends Error {
  override readonly name = "CallAborted";
  readonly _tag = "CallAborted";
  readonly machine: string;
  /** The name of the command or query. */
  readonly call: string;
  /** What it ran out of, or `exit` if it ended its thread. */
  readonly reason: "time" | "memory" | "stack" | "exit";

  constructor(cause: Pick<CallAborted, "machine" | "call" | "reason"> & Readonly<Record<"detail" | "frames", string>>) {
    const { machine, call, reason, detail, frames } = cause;
    super(`${call} of the machine ${machine} was aborted, and has changed nothing: ${detail}`);
    this.machine = machine;
    this.call = call;
    this.reason = reason;
    this.stack = `${this.name}: ${this.message}\n${frames}`;
  }
}

/** A command has changed nothing, because the machines would have outgrown the quota. */
export class QuotaExceeded extends Error {
  override readonly name = "QuotaExceeded";
  readonly _tag = "QuotaExceeded";
}

/** A table has a row with this key, or with these values in a unique index. */
export class DuplicateKey extends Error {
  override readonly name = "DuplicateKey";
  readonly _tag = "DuplicateKey";
  readonly table: string;
  /** Undefined for the key of the table. */
  readonly index: string | undefined;

  constructor(message: string, table: string, index: string | undefined) {
    super(message);
    this.table = table;
    this.index = index;
  }
}

/** `update` has found no row with its key. */
export class RowNotFound extends Error {
  override readonly name = "RowNotFound";
  readonly _tag = "RowNotFound";
  readonly table: string;

  constructor(message: string, table: string) {
    super(message);
    this.table = table;
  }
}

/** A call needs an index that is still being filled after a deploy. */
export class IndexNotReady extends Error {
  override readonly name = "IndexNotReady";
  readonly _tag = "IndexNotReady";
}

/** A job was not added, because its queue or the cluster has reached a limit. */
export class QueueFull extends Error {
  override readonly name = "QueueFull";
  readonly _tag = "QueueFull";
}

/** Thrown by a handler whose failure would only repeat. It ends the retries. */
export class FinalError extends Error {
  override readonly name = "FinalError";
  readonly _tag = "FinalError";
}

/** By its tag, because a program may have two copies of this package. */
export function isFinalError(error: unknown): boolean {
  try {
    return Object(error)._tag === "FinalError";
  } catch {
    // Handlers may throw anything, even an object that cannot be read.
    return false;
  }
}

/** The workflow has no run with this id: it was never started, or has ended more than `keepMs` ago. */
export class RunNotFound extends Error {
  override readonly name = "RunNotFound";
  readonly _tag = "RunNotFound";
}

/** The run has no result, because it was cancelled. */
export class RunCancelled extends Error {
  override readonly name = "RunCancelled";
  readonly _tag = "RunCancelled";
}

/** An attempt of a step has not ended within its `timeoutMs`. It may still take effect. */
export class StepTimeout extends Error {
  override readonly name = "StepTimeout";
  readonly _tag = "StepTimeout";
}

export function notFound(workflow: string, id: string): RunNotFound {
  return new RunNotFound(`the workflow ${workflow} has no run ${id}; start it first, or raise keepMs if it has ended`);
}

/** Their stacks say nothing that their messages do not. */
export const refusals: ErrorClasses = {
  DuplicateKey,
  IndexNotReady,
  RowNotFound,
  InvalidInput,
  QueueFull,
  QuotaExceeded,
  RunNotFound,
  RunCancelled,
  StepTimeout,
};
export const alwaysKnown: ErrorClasses = {
  ...refusals,
  CallAborted,
  FinalError,
  AggregateError,
  RangeError,
  TypeError,
  SyntaxError,
  ReferenceError,
  URIError,
};
