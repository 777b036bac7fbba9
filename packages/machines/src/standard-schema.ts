/** The part of Standard Schema (standardschema.dev) that Synod uses. zod, valibot and Effect Schema implement it. */

export interface StandardSchema<Input = unknown, Output = Input> {
  readonly "~standard": {
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

type SchemaResult<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | { readonly issues: readonly { readonly message: string; readonly path?: readonly PathSegment[] | undefined }[] };

type PathSegment = PropertyKey | { readonly key: PropertyKey };

/** The input of a command or query does not fit its schema. Nothing has changed. */
export class InvalidInput extends Error {
  override readonly name = "InvalidInput";
  readonly _tag = "InvalidInput";
  readonly issues: readonly { readonly path: string; readonly message: string }[];

  constructor(call: string, issues: InvalidInput["issues"]) {
    const shown = issues.map(({ path, message }) => (path === "" ? message : `${path}: ${message}`));
    super(`the input of ${call} is invalid: ${shown.join("; ")}`);
    this.issues = issues;
  }
}

export const maxIssues = 10;

/** Returns the output of the schema. @throws InvalidInput; TypeError if the schema is asynchronous */
export function checkInput(schema: StandardSchema, input: unknown, call: string): unknown {
  return outputOf(validated(schema, input, call), call);
}

/** @throws TypeError if the schema is asynchronous */
export function validated(schema: StandardSchema, input: unknown, call: string): SchemaResult<unknown> {
  const result = schema["~standard"].validate(input);
  if (result instanceof Promise) {
    // The caller gets the error below. A rejection must not end the thread.
    result.catch(() => undefined);
    throw new TypeError(`the schema of ${call} is asynchronous, or has thrown; a machine needs its result at once`);
  }
  return result;
}

/** @throws InvalidInput */
export function outputOf<Output>(result: SchemaResult<Output>, call: string): Output {
  if (result.issues === undefined) return result.value;
  throw new InvalidInput(call, issuesOf({ issues: result.issues.slice(0, maxIssues) }));
}

export function issuesOf({ issues = [] }: SchemaResult<unknown>): InvalidInput["issues"] {
  const keyOf = (segment: PathSegment): string => String(typeof segment === "object" ? segment.key : segment);
  return issues.map(({ path = [], message }) => ({ path: path.map(keyOf).join("."), message }));
}
