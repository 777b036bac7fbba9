/** An error in the reply to a command. Sessions keep replies, so the checksums of a state depend on these bytes. */
import { InvalidInput } from "@synod/machines/internal";
import { messageOf } from "@synod/replica/internal";
import { writeValue } from "@synod/values/internal";
import { ByteWriter } from "@synod/wire";
import type { ErrorClasses } from "./earlier-code.ts";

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

function isPlain(value: unknown): boolean {
  try {
    writeValue(new ByteWriter(), value);
    return true;
  } catch (failure) {
    if (!(failure instanceof TypeError)) throw failure;
    return false;
  }
}
