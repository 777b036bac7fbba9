/** Carries an error of a command or query to its caller, with its class, message and fields. */
import { messageOf } from "@synod/replica/internal";
import { ByteWriter } from "@synod/wire";
import { InvalidInput } from "../standard-schema.ts";
import type { ErrorClasses } from "./definition.ts";
import { setProperty } from "../data/plain-data.ts";
import { writeValue } from "../data/value-bytes.ts";

const alwaysKnown: ErrorClasses = { InvalidInput, RangeError, TypeError, SyntaxError, ReferenceError, URIError };

/** The error as plain data. An error of a class that the definition does not list keeps its name. */
export function describeError(thrown: unknown, errors: ErrorClasses): unknown {
  if (!(thrown instanceof Error)) return { name: "Error", message: messageOf(thrown), fields: {} };
  const classes = Object.entries({ ...alwaysKnown, ...errors });
  let type: string | undefined;
  for (let each: unknown = thrown; each !== null && type === undefined; each = Object.getPrototypeOf(each)) {
    type = classes.find(([, { prototype }]) => prototype === each)?.[0];
  }
  // The field `stack` contains paths of the replica's machine.
  const fields = Object.entries(thrown).filter(([key, value]) => key !== "stack" && isPlain(value));
  return { type, name: String(thrown.name), message: String(thrown.message), fields: Object.fromEntries(fields) };
}

/** The class's constructor does not run, because its arguments are not known. */
export function errorFrom(described: unknown, errors: ErrorClasses): Error {
  const { type, name, message, fields } = Object(described);
  const classes = new Map(Object.entries({ ...alwaysKnown, ...errors }));
  // A replica's thread may have two copies of this class, and names only one. Its reply must not change, because digests include it.
  const isInvalidInput = fields?._tag === "InvalidInput" && Array.isArray(fields.issues);
  const Class = classes.get(type) ?? (isInvalidInput ? InvalidInput : Error);
  const error: Error = Reflect.construct(Error, [String(message)], Class);
  for (const [key, value] of Object.entries(Object(fields))) setProperty(error, key, value);
  if (error.name !== name) Object.defineProperty(error, "name", { value: name, writable: true, configurable: true });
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
