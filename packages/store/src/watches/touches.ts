/** Tells the replica which keys a command may write, so that it wakes only the long polls that wait for them. */
import type { Touch } from "@synod/replica/internal";
import { byteString, type ByteReader } from "@synod/wire/internal";
import { readIfAccounts } from "../format/if-accounts.ts";
import { commandKind } from "../format/key-value.ts";
import { readTransaction } from "../format/transactions.ts";
import type { Transaction } from "../format/types.ts";
import type { KeyCalls } from "../calls/key-calls.ts";
import type { Revisions } from "../revisions/revisions.ts";

/** These commands do not name the parts that they write. */
const writingKinds: ReadonlySet<number> = new Set([
  commandKind.begin,
  commandKind.earlierUpgrade,
  commandKind.upgrade,
  commandKind.revoke,
  commandKind.revokeWithin,
  commandKind.expire,
  commandKind.writeAccounts,
  commandKind.import,
  commandKind.takeLock,
  commandKind.confirmLock,
  commandKind.leaveLock,
  commandKind.breakLock,
  commandKind.expireLock,
]);

/** Each key is a part of the state. @throws DecodeError */
export function touches(keys: KeyCalls, command: ByteReader, touch: Touch): void {
  const first = command.u8("command kind");
  const kind = first === commandKind.ifAccounts ? readIfAccounts(command).kind : first;
  if (kind <= commandKind.get) return touch(byteString(keys.readKey(command)), kind !== commandKind.get);
  if (
    kind !== commandKind.transaction &&
    kind !== commandKind.pagedTransaction &&
    kind !== commandKind.timedTransaction
  ) {
    return touch(undefined, writingKinds.has(kind));
  }
  transactionTouches(readTransaction(command), touch);
}

function transactionTouches(transaction: Transaction, touch: Touch): void {
  touch(undefined, false);
  for (const operation of [...transaction.success, ...transaction.failure]) {
    const { kind } = operation;
    if (kind === "transaction") transactionTouches(operation.transaction, touch);
    else if (kind === "put") touch(byteString(operation.key), true);
    else if (kind === "delete") touch(operation.end === undefined ? byteString(operation.key) : undefined, true);
  }
}

/** The keys that were deleted from a change on. An expiry and the delete of a range do not name them. */
export function* deletedSince({ log, state }: Revisions, first: number): Generator<string, void> {
  for (let change = first; change < log.next; change++) {
    if (log.isDeletion(change)) yield byteString(state.entries.versions.key(log.before(change)));
  }
}
