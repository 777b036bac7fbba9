import fc from "fast-check";
import { expect, test } from "vitest";
import { StoreError } from "../src/format/store-error.ts";
import type { Operation } from "../src/format/types.ts";
import { requireSingleWrites } from "../src/revisions/transaction-writes.ts";

const put: Operation = { kind: "put", key: Buffer.from("a"), value: Buffer.from("1") };
const deletion: Operation = { kind: "delete", key: Buffer.from("a") };
const nested = (success: Operation[], failure: Operation[] = []): Operation => ({
  kind: "transaction",
  transaction: { compare: [], success, failure },
});
const check = (success: Operation[]): void => requireSingleWrites({ compare: [], success, failure: [] });

test("a put and a delete of the same key are refused in any order and at any depth", () => {
  for (const one of [put, nested([put])]) {
    for (const other of [deletion, nested([deletion])]) {
      expect(() => check([one, other])).toThrow(new StoreError("duplicateKey"));
      expect(() => check([other, one])).toThrow(new StoreError("duplicateKey"));
    }
  }
});

test("a key may be deleted twice, or put and deleted in branches of which only one runs", () => {
  expect(() => check([deletion, deletion])).not.toThrow();
  expect(() => check([nested([put], [deletion])])).not.toThrow();
});

/** The writes of each way through the nested transactions. */
function runsOf([first, ...rest]: readonly Operation[]): readonly (readonly Operation[])[] {
  if (first === undefined) return [[]];
  const { success, failure } = first.kind === "transaction" ? first.transaction : { success: undefined, failure: [] };
  const beginnings = success === undefined ? [[first]] : [...runsOf(success), ...runsOf(failure)];
  return runsOf(rest).flatMap((end) => beginnings.map((beginning) => [...beginning, ...end]));
}

function writesKey(operation: Operation, key: Uint8Array): boolean {
  if (operation.kind !== "put" && operation.kind !== "delete") return false;
  const end = operation.kind === "delete" ? operation.end : undefined;
  if (end === undefined) return Buffer.compare(operation.key, key) === 0;
  const isOpen = end.length === 1 && end[0] === 0;
  return Buffer.compare(operation.key, key) <= 0 && (isOpen || Buffer.compare(key, end) < 0);
}

test("a transaction is refused exactly if some way through it writes the key of a put again", () => {
  const key = fc.array(fc.constantFrom(0, 97, 200, 255), { maxLength: 2 }).map((bytes) => Uint8Array.from(bytes));
  const simple = fc.oneof(
    { weight: 3, arbitrary: key.map((key): Operation => ({ ...put, key })) },
    key.map((key): Operation => ({ kind: "delete", key })),
    fc.tuple(key, key).map(([key, end]): Operation => ({ kind: "delete", key, end })),
  );
  const listOf = (depth: number): fc.Arbitrary<Operation[]> => {
    const inner = () => fc.tuple(listOf(depth - 1), listOf(depth - 1)).map((lists) => nested(...lists));
    return fc.array(depth === 0 ? simple : fc.oneof(simple, inner()), { maxLength: 3 });
  };
  const hasConflict = (run: readonly Operation[]): boolean =>
    run.some((one, at) => one.kind === "put" && run.toSpliced(at, 1).some((other) => writesKey(other, one.key)));
  fc.assert(
    fc.property(listOf(2), (operations) => {
      if (runsOf(operations).some(hasConflict)) expect(() => check(operations)).toThrow(new StoreError("duplicateKey"));
      else check(operations);
    }),
    { numRuns: 5000 },
  );
});
