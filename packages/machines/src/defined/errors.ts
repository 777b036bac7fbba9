/** Carries an error of a command or query to its caller, with its class, message and fields. */
import { messageOf } from "@synod/replica/internal";
import { ByteWriter } from "@synod/wire";
import { FinalError } from "../jobs/final-error.ts";
import { QueueFull } from "../jobs/limits.ts";
import { InvalidInput } from "../standard-schema.ts";
import { RunCancelled, RunNotFound, StepTimeout } from "../workflows/errors.ts";
import type { ErrorClasses } from "./definition.ts";
import { setProperty } from "../data/plain-data.ts";
import { writeValue } from "../data/value-bytes.ts";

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
    [this.machine, this.call, this.reason] = [machine, call, reason];
    this.stack = `${this.name}: ${this.message}\n${frames}`;
  }
}

/** A command has changed nothing, because the machines would have outgrown the quota. */
export class QuotaExceeded extends Error {
  override readonly name = "QuotaExceeded";
  readonly _tag = "QuotaExceeded";
}

/** Their stacks say nothing that their messages do not. */
const refusals: ErrorClasses = { InvalidInput, QueueFull, QuotaExceeded, RunNotFound, RunCancelled, StepTimeout };
const alwaysKnown: ErrorClasses = {
  ...refusals,
  CallAborted,
  FinalError,
  RangeError,
  TypeError,
  SyntaxError,
  ReferenceError,
  URIError,
};
const maxFramesLength = 2000;

/** The error as plain data. One of a class that the definition does not list keeps its name and its stack, because it may be a bug. */
export function describeError(thrown: unknown, errors: ErrorClasses): unknown {
  if (!(thrown instanceof Error)) return { name: "Error", message: messageOf(thrown), fields: {} };
  const classes = Object.entries({ ...alwaysKnown, ...errors });
  let type: string | undefined;
  for (let each: unknown = thrown; each !== null && type === undefined; each = Object.getPrototypeOf(each)) {
    type = classes.find(([, { prototype }]) => prototype === each)?.[0];
  }
  // A command may throw this class itself, and its module may have another copy of it than the executor.
  if (Object(thrown)._tag === "InvalidInput" && Array.isArray(Object(thrown).issues)) type ??= "InvalidInput";
  const isExpected = type !== undefined && (Object.hasOwn(errors, type) || Object.hasOwn(refusals, type));
  const frames = isExpected ? undefined : /^ +at [^]*/m.exec(String(thrown.stack))?.[0].slice(0, maxFramesLength);
  const fields = Object.fromEntries(Object.entries(thrown).filter(([key, value]) => key !== "stack" && isPlain(value)));
  return { type, name: String(thrown.name), message: String(thrown.message), fields, frames };
}

/** The class's constructor does not run, because its arguments are not known. */
export function errorFrom(described: unknown, errors: ErrorClasses): Error {
  const { type, name, message, fields, frames } = Object(described);
  const classes = new Map(Object.entries({ ...alwaysKnown, ...errors }));
  const error: Error = Reflect.construct(Error, [String(message)], classes.get(type) ?? Error);
  for (const [key, value] of Object.entries(Object(fields))) setProperty(error, key, value);
  if (error.name !== name) Object.defineProperty(error, "name", { value: name, writable: true, configurable: true });
  if (typeof frames === "string") error.stack = `${name}: ${message}\n${frames}`;
  return error;
}

function isPlain(value: unknown): boolean {
  try {
    writeValue(new ByteWriter(), value);
    return true;
  } catch (failure) {
    if (!(failure instanceof TypeError)) throw failure;
    return false;
  }
}
