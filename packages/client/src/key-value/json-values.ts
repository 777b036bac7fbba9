/**
 * Converts the values of a collection to JSON and back, and checks them with a Standard Schema (https://standardschema.dev).
 * These functions are routines, so they wait only if the schema is asynchronous. A put then keeps its place among the
 * client's calls.
 */
import { resultOf, type Routine, InvalidValue } from "@synod/calls/internal";
import { LimitError } from "@synod/replica";
import { callLimit } from "@synod/replica/internal";
import { exactKindOf } from "@synod/values/internal";
import type { StandardSchemaV1 } from "effect/StandardSchema";
import { isDeepStrictEqual } from "node:util";

type Issues = InvalidValue["issues"];

/** It drops a byte order mark, which the file of a `synod put` may have had. */
const decoder = new TextDecoder("utf-8", { fatal: true });

/** @throws InvalidValue */
export function* readValue<Output>(
  schema: StandardSchemaV1<unknown, Output>,
  key: string,
  bytes: Uint8Array,
): Routine<Output> {
  let json: unknown;
  try {
    json = JSON.parse(decoder.decode(bytes));
  } catch (cause) {
    const message = cause instanceof SyntaxError ? `it is not JSON: ${cause.message}` : "it is not text in UTF-8";
    throw new InvalidValue({ key, isStored: true, issues: [{ path: [], message }] });
  }
  const result = yield* validate(schema, json);
  if (result.issues !== undefined) throw new InvalidValue({ key, isStored: true, issues: issuesOf(result) });
  return result.value;
}

/**
 * Returns the text to store, and the value that a read of this text gives. The text contains the schema's output if the
 * schema can read that again: defaults are then stored, and unknown fields are not. If the schema transforms values, the
 * text contains its input.
 *
 * @throws InvalidValue
 */
export function* writeValue<Output>(
  schema: StandardSchemaV1<unknown, Output>,
  key: string,
  input: unknown,
): Routine<{ readonly stored: string; readonly value: Output }> {
  const result = yield* validate(schema, input);
  if (result.issues !== undefined) throw new InvalidValue({ key, isStored: false, issues: issuesOf(result) });
  let issues: Issues = [];
  for (const candidate of [result.value, input]) {
    let text: string | undefined;
    try {
      text = jsonOf(candidate);
    } catch (cause) {
      if (cause instanceof LimitError) throw cause;
      issues = [{ path: [], message: String(cause) }];
    }
    if (text === undefined) continue;
    const read = yield* validateAgain(schema, JSON.parse(text));
    if (read.issues !== undefined) issues = issuesOf(read);
    else {
      const path = differenceOf(result.value, read.value);
      if (path === undefined) return { stored: text, value: read.value };
      issues = [{ path, message: "it is read as another value" }];
    }
  }
  const message = "JSON cannot keep this value: use a schema that makes it from a string or a number";
  throw new InvalidValue({ key, isStored: false, issues: [{ path: [], message }, ...issues] });
}

const { rawJSON }: { rawJSON(text: string): unknown } = Object(JSON);

/** Keeps -0, and stops when no store could take the text. @throws LimitError */
function jsonOf(value: unknown): string | undefined {
  let leastBytes = 0;
  return JSON.stringify(value, (_key, part: unknown) => {
    if (typeof part === "string" || Array.isArray(part)) leastBytes += part.length;
    if (leastBytes > callLimit.maxBytes) throw callLimit.refusal(leastBytes);
    return Object.is(part, -0) ? rawJSON("-0") : part;
  });
}

function* validate<Output>(
  schema: StandardSchemaV1<unknown, Output>,
  value: unknown,
): Routine<StandardSchemaV1.Result<Output>> {
  const result = schema["~standard"].validate(value);
  return "then" in result ? yield* resultOf(result) : result;
}

/** A transformation may throw when it gets its own output. */
function* validateAgain<Output>(
  schema: StandardSchemaV1<unknown, Output>,
  value: unknown,
): Routine<StandardSchemaV1.Result<Output>> {
  try {
    return yield* validate(schema, value);
  } catch (cause) {
    return { issues: [{ message: String(cause) }] };
  }
}

function issuesOf({ issues }: StandardSchemaV1.FailureResult): Issues {
  return Array.from(issues, ({ message, path = [] }) => ({
    path: Array.from(path, (each) => String(typeof each === "object" ? each.key : each)),
    message,
  }));
}

/** The path to the first difference. A field that is undefined equals a missing one, as it does in JSON. */
function differenceOf(one: unknown, other: unknown): readonly string[] | undefined {
  if (one === other || isDeepStrictEqual(one, other)) return undefined;
  if (!hasOnlyFields(one) || !hasOnlyFields(other) || Array.isArray(one) !== Array.isArray(other)) return [];
  if (exactKindOf(one) === undefined && Object.getPrototypeOf(one) !== Object.getPrototypeOf(other)) return [];
  for (const name of new Set([...Reflect.ownKeys({ ...one }), ...Object.keys(other)])) {
    const path = differenceOf(Reflect.get(one, name), Reflect.get(other, name));
    if (path !== undefined) return [String(name), ...path];
  }
  return undefined;
}

/** False for a Date, a Map and other objects whose contents are not in their fields. */
function hasOnlyFields(value: unknown): value is object {
  return Array.isArray(value) || Object.prototype.toString.call(value) === "[object Object]";
}
