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
