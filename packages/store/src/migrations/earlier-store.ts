/** The stores of earlier releases. They only replay logs, so they must apply each command exactly as their release did. */
import { limits } from "@synod/protocol";
import { RefusalError, type Recent } from "@synod/replica/internal";
import { DecodeError, type ByteReader, type ByteWriter } from "@synod/wire";
import { commandKind, queryKind } from "../format/key-value.ts";
import { StoreError } from "../format/store-error.ts";
import type { KeyRange, Transaction } from "../format/types.ts";
import type { Contents } from "../contents.ts";
import { Store } from "../store.ts";

const maxNested = 16;

/** The store that runs this version of the contents. */
export function storeOf(contents: Contents): Store {
  return new { 1: FirstStore, 2: SecondStore, 3: Store }[contents.version](contents);
}

/** Without locks and deadlines. A later client may have sent such commands, and they were refused. */
class SecondStore extends Store {
  override readonly format: string = "store 2";

  override apply(kind: number, command: ByteReader, reply: ByteWriter, slot: number | undefined): void {
    if (kind >= commandKind.timedTransaction && kind <= commandKind.expireLock) throw refusal();
    super.apply(kind, command, reply, slot, 0);
  }

  protected override readTransaction(call: ByteReader): Transaction {
    const transaction = super.readTransaction(call);
    if (hasLaterTarget(transaction)) throw refusal();
    return transaction;
  }
}

/** Also without accounts, quota, imports and long keys. */
class FirstStore extends SecondStore {
  override readonly format = "revisions";
  override readonly maxKeyBytes = limits.keyBytes;

  override apply(kind: number, command: ByteReader, reply: ByteWriter, slot: number | undefined): void {
    if (kind >= commandKind.pagedTransaction) throw refusal();
    super.apply(kind, command, reply, slot);
  }

  override query(kind: number, query: ByteReader, reply: ByteWriter, recent: Recent): void {
    if (kind === queryKind.pagedTransaction || kind === queryKind.accounts) throw refusal();
    super.query(kind, query, reply, recent, 0);
  }

  protected override readTransaction(call: ByteReader): Transaction {
    const at = call.offset;
    const transaction = super.readTransaction(call);
    if (isWithinLimits(transaction, 1)) return transaction;
    const expected = `keys of at most ${limits.keyBytes} bytes and at most ${maxNested} within each other`;
    throw new DecodeError("transaction", at, `${expected}, until all nodes run this release`);
  }

  protected override endLeaseReply(): void {}
}

function refusal(): RefusalError {
  return new RefusalError(new StoreError("earlierStore").message);
}

function hasLaterTarget({ compare, success, failure }: Transaction): boolean {
  if (compare.some(({ target }) => target === "lock" || target === "signedLease")) return true;
  return [...success, ...failure].some((each) => each.kind === "transaction" && hasLaterTarget(each.transaction));
}

function isWithinLimits({ compare, success, failure }: Transaction, depth: number): boolean {
  if (depth > maxNested || !compare.every(isShort)) return false;
  return [...success, ...failure].every((each) =>
    each.kind === "transaction" ? isWithinLimits(each.transaction, depth + 1) : isShort(each),
  );
}

function isShort({ key, end }: KeyRange): boolean {
  return Math.max(key.length, end?.length ?? 0) <= limits.keyBytes;
}
