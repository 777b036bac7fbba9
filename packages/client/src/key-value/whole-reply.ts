/** Completes the reply to a transaction: reads the large results that the store has left out from its history. */
import { promiseOf, type Routine, CommandRefused } from "@synod/calls/internal";
import { StoreError, mayWrite } from "@synod/store/internal";
import type {
  HistoryPage,
  HistoryRequest,
  KeyRecord,
  DeleteOperation,
  Operation,
  OperationReply,
  Transaction,
  TransactionReply,
  LeftOut,
  PagedReply,
} from "@synod/store/internal";
import { readRange, type ReadPage } from "./whole-range.ts";

/** The reads of a replica that has applied the transaction. */
export interface ReplyReads {
  readonly page: ReadPage;
  readonly history: (request: HistoryRequest) => Routine<HistoryPage>;
}

export function isWhole(reply: PagedReply): reply is PagedReply & TransactionReply {
  return reply.replies.every((each) => each.kind !== "leftOut" && (each.kind !== "transaction" || isWhole(each)));
}

export async function readWhole(
  transaction: Transaction,
  reply: PagedReply,
  reads: ReplyReads,
): Promise<TransactionReply> {
  try {
    return await promiseOf(wholeReply(transaction, reply, reads));
  } catch (failure) {
    if (!mayWrite(transaction)) throw failure;
    const message = `the transaction has taken effect in revision ${reply.revision}, but its results could not be read: ${String(failure)}`;
    throw new CommandRefused({ message, outcome: "unanswered" });
  }
}

function* wholeReply(transaction: Transaction, reply: PagedReply, reads: ReplyReads): Routine<TransactionReply> {
  const { revision, succeeded } = reply;
  const replies: OperationReply[] = [];
  for (const [index, operation] of (succeeded ? transaction.success : transaction.failure).entries()) {
    const each = reply.replies[index];
    if (each === undefined) throw new TypeError("the store has not answered each operation");
    if (each.kind === "leftOut") replies.push(yield* readLeftOut(operation, each, reads));
    else if (each.kind !== "transaction") replies.push(each);
    else if (operation.kind === "transaction") {
      replies.push({ kind: "transaction", ...(yield* wholeReply(operation.transaction, each, reads)) });
    }
  }
  return { revision, succeeded, replies };
}

function* readLeftOut(operation: Operation, leftOut: LeftOut, reads: ReplyReads): Routine<OperationReply> {
  const { revision, changes, deleted } = leftOut;
  const seen = { revision, changes, isContinued: true };
  switch (operation.kind) {
    case "put":
      return { kind: "put", previous: (yield* readRange({ key: operation.key, ...seen }, reads.page)).records[0] };
    case "delete":
      return { kind: "delete", deleted, previous: yield* readDeleted(operation, leftOut, reads) };
    case "range": {
      const asOf = operation.revision ? { isContinued: true } : seen;
      const range = yield* readRange({ ...operation, ...asOf }, reads.page);
      return { kind: "range", ...range, revision: changes > 0 ? revision + 1 : revision };
    }
    case "transaction":
      throw new TypeError("the store has left out a whole transaction");
  }
}

/** The deleted records are the previous ones of the next changes. */
function* readDeleted(
  { key, end }: DeleteOperation,
  leftOut: LeftOut,
  reads: ReplyReads,
): Routine<readonly KeyRecord[]> {
  const { revision, changes, deleted } = leftOut;
  const records: KeyRecord[] = [];
  for (let from = { slot: revision + 1, index: changes }; records.length < deleted;) {
    if (from.slot > revision + 1) throw new StoreError("compacted", from.slot);
    const page = yield* reads.history({ key, end, from, previous: true, isContinued: true });
    for (const { previous } of page.changes)
      if (previous !== undefined && records.length < deleted) records.push(previous);
    from = page.next;
  }
  return records;
}
