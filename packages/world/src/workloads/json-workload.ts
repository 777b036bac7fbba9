/** Creates a workload and a model for a `jsonMachine` in a few lines. */
import { decodeState, encodeJson, encodeState, readJson, type JsonMachineOptions } from "@synod/machines/internal";
import { refused, type Model } from "@synod/linearizability";
import type { Randomness } from "../base/randomness.ts";
import { needingOwnMachine, WorkloadError, type Workload } from "./workload.ts";

/** A command or a query as JSON, with the part of the state that it uses. */
export type JsonOperation<Command, Query> = (
  | { readonly command: Command; readonly query?: never }
  | { readonly query: Query; readonly command?: never }
) & {
  /**
   * The key of the operation. Operations with different keys must be independent. By default, all have the same key.
   */
  readonly key?: string;
};

/**
 * The correct behaviour for one key, with the same functions as a `jsonMachine`, so that a machine can be its own
 * model.
 */
export type JsonModelOptions<State, Command, Reply, Query, Answer> = Pick<
  JsonMachineOptions<State, Command, Reply, Query, Answer>,
  "initial" | "parse" | "apply" | "query"
>;

export interface JsonWorkloadOptions<State, Command, Reply, Query, Answer> {
  /** The next operation of a client. `unique` is a different number each time. */
  next(randomness: Randomness, unique: number): JsonOperation<Command, Query>;
  /** The model of the correct answers. Without it, only the replicas are compared with each other. */
  readonly model?: JsonModelOptions<State, Command, Reply, Query, Answer>;
}

/** A workload for a machine of `jsonMachine`. In histories, its operations are named `command` and `query`. */
export function jsonWorkload<State, Command = unknown, Reply = unknown, Query = unknown, Answer = unknown>(
  options: JsonWorkloadOptions<State, Command, Reply, Query, Answer>,
): Workload {
  // With a misspelled `model`, no answer would be checked.
  const unknown = Object.keys(options).find((name) => name !== "model" && isModel(Reflect.get(options, name)));
  if (unknown !== undefined && options.model === undefined) {
    throw new WorkloadError(`jsonWorkload: there is no option ${unknown}, only next and model`);
  }
  const workload: Workload = {
    ...(options.model === undefined ? {} : { model: jsonModel(options.model) }),
    next(randomness, unique) {
      const operation = options.next(randomness, unique);
      const { command, query } = Object(operation);
      if ((command === undefined) === (query === undefined)) {
        throw new WorkloadError("jsonWorkload: next: expected { command } or { query }, with JSON as its value");
      }
      const kind = operation.command === undefined ? "query" : "command";
      const asked: unknown = copyOf(operation[kind]);
      return {
        kind,
        f: kind,
        key: operation.key ?? "",
        value: asked,
        encode: (writer) => encodeJson(writer, asked),
        decode: readJson,
      };
    },
  };
  needingOwnMachine.add(workload);
  return workload;
}

/**
 * The model of a machine of `jsonMachine`, which checks one operation at a time. In a history, the operations are named
 * `command` and `query`. If `parse` or `apply` throws, the operation is refused and changes nothing. Commands and
 * queries in a history that `parse` has not checked are assumed to be valid.
 */
export function jsonModel<State, Command, Reply, Query, Answer>({
  initial,
  parse,
  apply,
  query,
}: JsonModelOptions<State, Command, Reply, Query, Answer>): Model<State> {
  const commandOf = parse ?? ((json: unknown): Command => copyOf(json));
  const keys = new WeakMap<object, string>();
  return {
    initial: initial(),
    apply(state, f, asked) {
      const next: State = decodeState(encodeState(state));
      if (f === "query") {
        const answered = orNothing(() => (query === undefined ? next : query(next, copyOf(asked))));
        return { state, answer: answered === undefined ? refused : answered.result };
      }
      const answered = orNothing(() => apply(next, commandOf(copyOf(asked))));
      // The state and the answer are copies, so later changes do not affect them.
      return answered === undefined ? { state, answer: refused } : { state: next, answer: answered.result };
    },
    sameAnswer: (expected, given) => canonicalJson(expected) === canonicalJson(given),
    keyOf(state) {
      if (typeof state !== "object" || state === null) return showState(state);
      const key = keys.get(state) ?? showState(state);
      keys.set(state, key);
      return key;
    },
    effectOf: ({ f }) => (f === "query" ? "none" : "depends"),
  };
}

function isModel(option: unknown): boolean {
  return typeof Object(option).initial === "function";
}

/** An operation that throws anything is refused, as in a machine. */
function orNothing<Result>(act: () => Result): { readonly result: Result } | undefined {
  try {
    return { result: act() };
  } catch {
    return undefined;
  }
}

/**
 * A copy of the value through JSON; null for values that JSON does not have. The type is assumed to be right, as for
 * the state of a machine.
 */
function copyOf<Type>(value: unknown): Type {
  const copy: Type = JSON.parse(JSON.stringify(value ?? null));
  return copy;
}

/** Converts JSON to text that does not depend on the order of the fields. */
function canonicalJson(value: unknown): string {
  return JSON.stringify(value ?? null, inOrder);
}

/** Converts a state to text, as JSON if possible. Different states have different texts, also if only the order of their properties differs. */
function showState(state: unknown): string {
  return JSON.stringify(state ?? String(state), (_name, part: unknown) => {
    if (part instanceof Map) return { Map: [...part] };
    if (part instanceof Set) return { Set: [...part] };
    const hasJson =
      part !== undefined && typeof part !== "bigint" && !(typeof part === "number" && !Number.isFinite(part));
    return hasJson ? part : { [typeof part]: String(part) };
  });
}

function inOrder(_name: string, part: unknown): unknown {
  return typeof part === "object" && part !== null && !Array.isArray(part)
    ? Object.fromEntries(Object.entries(part).sort(([one], [other]) => (one < other ? -1 : 1)))
    : part;
}
