/** Reads the stored values of runs, and checks them with their schemas. */
import { decodeData, errorFrom, outputOf } from "@synod/machines/internal";
import type { ErrorClasses, StandardSchema, StepOutcome } from "@synod/machines/internal";
import type { SignalSchemas } from "./types.ts";

/** Returns the result, or throws the error. Both are copies, so the first execution gets the same as a replay. */
export function valueOf({ value, error }: StepOutcome, errors: ErrorClasses = {}): unknown {
  const decoded = value === "" ? undefined : decodeData(value);
  if (error !== undefined) throw errorFrom(decoded, errors);
  return decoded;
}

/** The output of the schema; a promise only if the schema is asynchronous. @throws InvalidInput */
export function validated(schema: StandardSchema | undefined, value: unknown, what: string): unknown {
  if (schema === undefined) return value;
  const result = schema["~standard"].validate(value);
  return "then" in result ? result.then((late) => outputOf(late, what)) : outputOf(result, what);
}

/** @throws TypeError if the workflow lists its signals, and this is none of them */
export function schemaOfSignal(signals: SignalSchemas | undefined, name: string): StandardSchema | undefined {
  if (signals === undefined || Object.hasOwn(signals, name)) return signals?.[name];
  throw new TypeError(`there is no signal ${name}; expected one of ${Object.keys(signals).join(", ")}`);
}
