/**
 * Transactions whose results may have any size. Replicas remember the reply to each command, and all commands of a request
 * share one frame, so a reply must be small. A large result is therefore left out. The reply says at which place in the
 * history the operation ran, and the client reads the result from there, page by page.
 *
 *     left out    4 u8 | revision integer | changes of the next revision u32 | deleted keys integer
 *
 * Everything else is as in `replies.ts`.
 */
import type { ByteReader, ByteWriter } from "@synod/wire";
import { commandKind } from "./key-value.ts";
import { expectReply, operationReply, readOperationReply } from "./replies.ts";
import { writeTransaction } from "./transactions.ts";
import type { Operation, OperationReply, Transaction } from "./types.ts";
import { whole } from "./whole.ts";

export const leftOutReply = 4;

/** The operation saw the store at `revision`, together with the first `changes` of the next revision. */
export interface LeftOut {
  readonly kind: "leftOut";
  readonly revision: number;
  readonly changes: number;
  /** For a delete, the number of deleted keys. */
  readonly deleted: number;
}

export interface PagedReply {
  readonly revision: number;
  readonly succeeded: boolean;
  readonly replies: readonly (OperationReply | LeftOut | ({ readonly kind: "transaction" } & PagedReply))[];
}

function needsTime({ success, failure }: Transaction): boolean {
  return success.some(hasTtl) || failure.some(hasTtl);
}

function hasTtl(each: Operation): boolean {
  return each.kind === "put" ? each.ttlMs !== undefined : each.kind === "transaction" && needsTime(each.transaction);
}

/** A command, or a query if it does not write. Answered by `readPagedReply`. @throws LimitError, RangeError */
export function encodePagedTransaction(command: ByteWriter, transaction: Transaction): void {
  whole(command, () => {
    command.u8(needsTime(transaction) ? commandKind.timedTransaction : commandKind.pagedTransaction);
    writeTransaction(command, transaction);
  });
}

export function writeLeftOut(reply: ByteWriter, revision: number, changes: number, deleted: number): void {
  reply.u8(leftOutReply);
  reply.integer(revision);
  reply.u32(changes);
  reply.integer(deleted);
}

/** @throws StoreError, LimitError, DecodeError */
export function readPagedReply(reply: ByteReader): PagedReply {
  expectReply(reply, "transaction");
  return readBody(reply);
}

function readBody(reply: ByteReader): PagedReply {
  const revision = reply.integer("revision");
  const succeeded = reply.flag("succeeded");
  const replies: PagedReply["replies"][number][] = [];
  for (let left = reply.u32("count of replies"); left > 0; left--) replies.push(readOne(reply));
  return { revision, succeeded, replies };
}

function readOne(reply: ByteReader): PagedReply["replies"][number] {
  const kind = reply.source[reply.offset];
  if (kind !== leftOutReply && kind !== operationReply.transaction) return readOperationReply(reply);
  reply.skip(1, "reply to an operation");
  if (kind === operationReply.transaction) return { kind: "transaction", ...readBody(reply) };
  const revision = reply.integer("revision");
  const changes = reply.u32("changes");
  const deleted = reply.integer("deleted");
  return { kind: "leftOut", revision, changes, deleted };
}
