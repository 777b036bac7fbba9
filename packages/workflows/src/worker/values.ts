/** Reads the stored values of runs, and checks them with their schemas. A schema may make up values, so its output is stored. */
import { withoutContext } from "@synod/calls/internal";
import { decodeData } from "@synod/jobs/internal";
import { errorFrom, outputOf, type ErrorClasses, type StandardSchema } from "@synod/machines/internal";
import { createHash, randomUUID } from "node:crypto";
import type { Checked, StepOutcome } from "../machine/history.ts";
import { encodeValue } from "../machine/limits.ts";
import type { Definition, SignalSchemas } from "./types.ts";

/** An input or a signal as its sender has stored it. */
export interface Sent {
  readonly value: string;
  readonly checked?: Checked | undefined;
}

/** Returns the result, or throws the error. Both are copies, so the first execution gets the same as a replay. */
export function valueOf({ value, error }: StepOutcome, errors: ErrorClasses = {}): unknown {
  const decoded = value === "" ? undefined : decodeData(value);
  if (error !== undefined) throw errorFrom(decoded, errors);
  return decoded;
}

/** Runs the schema for a sender. It returns a promise only if the schema is asynchronous. @throws InvalidInput, TypeError */
export function check(schema: StandardSchema, value: string, what: string): Checked | Promise<Checked> {
  const checkedOf = (result: Parameters<typeof outputOf>[0]): Checked => {
    const output = encodeValue(`the output of the schema of ${what}`, outputOf(result, what));
    return { schema: identityOf(schema), output: output === value ? undefined : output };
  };
  const result = schema["~standard"].validate(decodeData(value));
  return "then" in result ? result.then(checkedOf) : checkedOf(result);
}

/** The encoded output that the function gets. If the sender had another schema or none, this instance's must accept the value. */
export function outputFor(schema: StandardSchema, { value, checked }: Sent, what: string): Promise<string> {
  return withoutContext(async () => {
    const { output = value } = checked?.schema === identityOf(schema) ? checked : await check(schema, value, what);
    return output;
  });
}

/** @throws TypeError if the workflow lists its signals, and this is none of them */
export function schemaOfSignal(signals: SignalSchemas | undefined, name: string): StandardSchema | undefined {
  if (signals === undefined || Object.hasOwn(signals, name)) return signals?.[name];
  throw new TypeError(`there is no signal ${name}; expected one of ${Object.keys(signals).join(", ")}`);
}

/** Tells a workflow from its other versions, by the text of its function and by what its schemas say of themselves. */
export function codeOf(perform: Definition["perform"], schemas: readonly (StandardSchema | undefined)[]): string {
  return hashOf([String(perform), ...schemas.map((schema) => schema && descriptionOf(schema))].join("\n"));
}

function hashOf(text: string): string {
  return createHash("sha256").update(text).digest("base64url").slice(0, 12);
}

const identities = new WeakMap<StandardSchema, string>();

/** Equal in all processes for a schema that describes itself by Standard JSON Schema. Any other equals only itself. */
function identityOf(schema: StandardSchema): string {
  const identity = identities.get(schema) ?? hashOf(descriptionOf(schema) ?? randomUUID());
  identities.set(schema, identity);
  return identity;
}

function descriptionOf(schema: StandardSchema): string | undefined {
  const options = { target: "draft-2020-12", libraryOptions: { unrepresentable: "any" } };
  // A default may be random.
  const withoutDefaults = (key: string, value: unknown): unknown => (key === "default" ? null : value);
  try {
    return JSON.stringify(Object(schema["~standard"]).jsonSchema?.input(options), withoutDefaults);
  } catch {
    // The standard lets a schema throw if JSON Schema cannot express it.
    return undefined;
  }
}
