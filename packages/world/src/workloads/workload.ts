/** The operations that clients request from a state machine. */
import type { ByteReader, ByteWriter } from "@synod/wire";
import type { Model } from "@synod/linearizability";
import type { Randomness } from "../base/randomness.ts";

/** One operation. */
export interface Operation {
  /** A command changes the machine. A query does not, and is not written to the log. */
  readonly kind: "command" | "query";
  /** Its name in the history. */
  readonly f: string;
  /** The key of the operation. If there is a model, operations on different keys must be independent. */
  readonly key: string;
  /** Its argument in the history. */
  readonly value: unknown;
  readonly encode: (writer: ByteWriter) => void;
  readonly decode: (reader: ByteReader) => unknown;
}

export interface Workload {
  /** The next operation of a client. `unique` is a different number each time. */
  next(randomness: Randomness, unique: number): Operation;
  /** The model of the correct answers. Without it, only replicas are compared with each other. */
  readonly model?: Model;
}

/** Workloads that the store does not understand. It would refuse every operation, and the run would pass. */
export const needingOwnMachine = new WeakSet<Workload>();

/** A workload returned an invalid operation. */
export class WorkloadError extends TypeError {
  override readonly name = "WorkloadError";
}

/** Wraps a workload so that it throws a WorkloadError for invalid operations and for its own errors. */
export function checkedWorkload(workload: Workload): Workload {
  return {
    ...workload,
    next(randomness, unique) {
      const operation = asked("next", () => workload.next(randomness, unique));
      const found = new Map<string, unknown>(Object.entries(operation ?? {}));
      for (const [field, expected, holds] of operationFields) {
        if (!holds(found.get(field))) throw refusal(field, expected, found.get(field));
      }
      return {
        ...operation,
        encode: (writer) => asked("encode", () => operation.encode(writer)),
        decode: (reader) => asked("decode", () => operation.decode(reader)),
      };
    },
  };
}

const isFunction = (field: unknown): boolean => typeof field === "function";

const operationFields: readonly (readonly [field: string, expected: string, holds: (field: unknown) => boolean])[] = [
  ["kind", '"command" or "query"', (field) => field === "command" || field === "query"],
  ["f", "the name of the operation", (field) => typeof field === "string" && field !== ""],
  ["key", "a text", (field) => typeof field === "string"],
  ["encode", "a function that encodes the operation", isFunction],
  ["decode", "a function that reads its answer", isFunction],
];

function refusal(field: string, expected: string, found: unknown): WorkloadError {
  return new WorkloadError(`workload.next(): ${field}: expected ${expected}, got ${show(found)}`);
}

function show(found: unknown): string {
  return typeof found === "function" ? "a function" : (JSON.stringify(found) ?? "nothing");
}

function asked<Result>(part: string, act: () => Result): Result {
  try {
    return act();
  } catch (cause) {
    if (cause instanceof WorkloadError) throw cause;
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new WorkloadError(`workload: ${part} threw: ${reason}`, { cause });
  }
}
