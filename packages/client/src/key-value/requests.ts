/**
 * Ranges and transactions as callers write them: with text or bytes, with `prefix`, and without the parts that they do not
 * need. The functions here check them, and return the complete form that the store takes.
 */
import { requireKnown, type Known, showValue } from "@synod/calls/internal";
import type { Comparison, DeleteOperation, KeyRange, PutOperation, RangeRequest, Transaction } from "@synod/store";
import { keyData, largeValueData, type Operation, behindAll } from "@synod/store/internal";
import { copyOf, sound } from "../base/texts.ts";

type Data = string | Uint8Array;

/** One key, the keys from `key` up to but without `end`, or all keys that begin with `prefix`. */
export type Keys =
  | { readonly key: Data; readonly end?: Data | undefined; readonly prefix?: undefined }
  | { readonly prefix: Data; readonly key?: undefined; readonly end?: undefined };

/** A request whose range may have any form of `Keys`. */
export type WithKeys<Request extends KeyRange> = Omit<Request, keyof KeyRange> & Keys;

export type ComparisonRequest = Keys &
  Pick<Comparison, "target" | "is"> & {
    /** Text or bytes for the target `value`, a number for all others. */
    readonly operand: Comparison["operand"] | string;
  };

export type OperationRequest =
  | (Omit<PutOperation, "key" | "value"> & { readonly key: Data; readonly value: Data })
  | WithKeys<DeleteOperation>
  | (WithKeys<RangeRequest> & { readonly kind: "range" })
  | { readonly kind: "transaction"; readonly transaction: TransactionRequest };

/** Runs the operations of `success` if all comparisons are true, otherwise those of `failure`. A missing list is empty. */
export interface TransactionRequest {
  readonly compare?: readonly ComparisonRequest[] | undefined;
  readonly success?: readonly OperationRequest[] | undefined;
  readonly failure?: readonly OperationRequest[] | undefined;
}

export const keysOptions: Known<Keys> = { key: true, end: true, prefix: true };

export const rangeOptions: Known<WithKeys<RangeRequest>> = {
  ...keysOptions,
  revision: true,
  limit: true,
  keysOnly: true,
  countOnly: true,
  order: true,
  minModRevision: true,
  maxModRevision: true,
  minCreateRevision: true,
  maxCreateRevision: true,
};

const orderOptions: Known<NonNullable<RangeRequest["order"]>> = { by: true, descending: true };
const transactionOptions: Known<TransactionRequest> = { compare: true, success: true, failure: true };
const comparisonOptions: Known<ComparisonRequest> = { ...keysOptions, target: true, is: true, operand: true };
const operationOptions: { readonly [Each in OperationRequest as Each["kind"]]: Known<Each> } = {
  put: {
    kind: true,
    key: true,
    value: true,
    lease: true,
    ttlMs: true,
    previous: true,
    keepValue: true,
    keepLease: true,
  },
  delete: { kind: true, ...keysOptions, previous: true },
  range: { kind: true, ...rangeOptions },
  transaction: { kind: true, transaction: true },
};

/** @throws TypeError, LimitError, CommandRefused */
export function keyRangeOf({ key, end, prefix }: Keys): Required<KeyRange> {
  if (prefix === undefined) {
    if (key === undefined) throw new TypeError("expected a key or a prefix, got neither");
    return { key: bytesOf("key", key), end: end === undefined ? undefined : bytesOf("end", end) };
  }
  if (key !== undefined || end !== undefined) throw new TypeError("prefix: expected no key or end beside it");
  const first = bytesOf("prefix", prefix);
  return { key: first, end: behindAll(first) ?? Uint8Array.of(0) };
}

/** @throws the errors of `keyRangeOf` */
export function rangeOf(request: WithKeys<RangeRequest>): RangeRequest {
  requireKnown("order", request.order, orderOptions);
  return { ...request, ...keyRangeOf(request) };
}

/** @throws the errors of `keyRangeOf` */
export function transactionOf(request: TransactionRequest): Transaction {
  requireObject("transaction", request);
  requireKnown("transact", request, transactionOptions);
  return {
    compare: listOf("compare", request.compare).map(comparisonOf),
    success: listOf("success", request.success).map(operationOf),
    failure: listOf("failure", request.failure).map(operationOf),
  };
}

function listOf<Item>(name: string, list: readonly Item[] = []): readonly Item[] {
  if (!Array.isArray(list)) throw new TypeError(`${name}: expected an array`);
  for (const item of list) requireObject(name, item);
  return list;
}

function requireObject(name: string, given: unknown): void {
  if (typeof given !== "object" || given === null)
    throw new TypeError(`${name}: expected an object, got ${showValue(given)}`);
}

function comparisonOf(request: ComparisonRequest): Comparison {
  requireKnown("compare", request, comparisonOptions);
  const { target, is, operand } = request;
  const { key, end } = keyRangeOf(request);
  if (target !== "value") return { key, end, target, is, operand: numberOf(operand) };
  const bytes = typeof operand === "string" ? largeValueData(sound("operand", operand), "operand") : copyOf(operand);
  return { key, end, target, is, operand: bytes };
}

/** JSON has the id of a lease as a string. `BigInt` alone would read an empty one as 0. */
function numberOf(operand: ComparisonRequest["operand"]): Comparison["operand"] {
  if (typeof operand === "string") {
    if (/^\s*(\d+|0x[\da-f]+)\s*$/i.test(operand)) return BigInt(operand);
  } else if (operand instanceof Uint8Array || typeof operand === "bigint" || Number.isInteger(operand)) return operand;
  throw new TypeError(`operand: expected a whole number, got ${showValue(operand)}`);
}

function operationOf(request: OperationRequest): Operation {
  const known = operationOptions[request.kind];
  if (known?.kind !== true) {
    throw new TypeError(`kind: expected one of ${Object.keys(operationOptions).join(", ")}, got ${request.kind}`);
  }
  requireKnown("an operation of transact", request, known);
  switch (request.kind) {
    case "put": {
      // A spread would cost more than all the checks.
      const { lease, ttlMs, previous, keepValue, keepLease } = request;
      const value = keepValue === true ? new Uint8Array(0) : largeValueData(sound("value", copyOf(request.value)));
      return { kind: "put", key: bytesOf("key", request.key), value, lease, ttlMs, previous, keepValue, keepLease };
    }
    case "delete":
      return { kind: "delete", previous: request.previous, ...keyRangeOf(request) };
    case "range":
      return { kind: "range", ...rangeOf(request) };
    case "transaction":
      return { kind: "transaction", transaction: transactionOf(request.transaction) };
  }
}

function bytesOf(field: string, given: Data): Uint8Array {
  // An encoded text is a view of Node's buffer pool. Without the copy, a watch would keep the whole pool in memory.
  return copyOf(keyData(sound(field, given), field));
}
