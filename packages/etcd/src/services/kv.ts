/**
 * etcd's KV service.
 */
import type {
  KeyRecord,
  Operation,
  OperationReply,
  RangeReply,
  Transaction,
  TransactionReply,
} from "@synod/store/internal";
import { etcdError } from "../errors.ts";
import {
  CompactionRequest,
  CompactionResponse,
  DeleteRangeRequest,
  DeleteRangeResponse,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  RangeStreamResponse,
  TxnRequest,
  TxnResponse,
  type RequestOp,
  type ResponseHeader,
  type ResponseOp,
} from "../messages/kv.ts";
import type { Draft } from "../protobuf/message.ts";
import { finiteStream, unary, type Call, type Method } from "../server/method.ts";
import { firstOf } from "../server/requests.ts";
import type { ReadOptions } from "../store.ts";
import { asked, optionsOf, readOptionsOf, throwGrpcError } from "../server/asking.ts";
import type { Context } from "./context.ts";
import { deleteOf, keyValueOf, keyValuesOf, putOf, rangeOf, transactionOf } from "./conversions.ts";
import { isHealthCheck, requireHealth } from "./health.ts";
import { readList } from "./lists.ts";
import { streamRange } from "./range-stream.ts";

/** The largest request that may write, which is etcd's default, and all that the store takes. */
export const requestBytesLimit = 1.5 * 1024 * 1024;

export interface RequestLimits {
  /** The largest request that may write; 1.5 MiB by default and at most. */
  readonly maxRequestBytes?: number | undefined;
  /** The largest number of operations in a list of a transaction; 128 by default. */
  readonly maxOperations?: number | undefined;
}

export function kvMethods(context: Context, limits: RequestLimits = {}): readonly Method[] {
  const maxRequestBytes = Math.min(limits.maxRequestBytes ?? Infinity, requestBytesLimit);
  const transact = <Answer>(
    transaction: Transaction,
    call: Call,
    answer: (reply: TransactionReply) => Answer,
    options: ReadOptions = optionsOf(call),
  ) => context.storeFor(call).transact(transaction, options).then(answer, throwGrpcError);
  const rangeAnswer = (reply: RangeReply) => rangeResponse(reply, context.header(reply.revision));
  const putAnswer = ({ revision, replies: [reply] }: TransactionReply) =>
    putResponse(reply?.kind === "put" ? reply.previous : undefined, context.header(revision));
  const deleteAnswer = ({ revision, replies: [reply] }: TransactionReply) =>
    deleteResponse(reply?.kind === "delete" ? reply : { deleted: 0, previous: [] }, context.header(revision));
  const txnAnswer = (reply: TransactionReply) => txnResponse(reply, context.header(reply.revision));
  return [
    unary("/etcdserverpb.KV/Range", ["/v3/kv/range"], RangeRequest, RangeResponse, (request, call, parts) => {
      const range = rangeOf(request);
      const options = readOptionsOf(call, request.serializable);
      if (isHealthCheck(request))
        return requireHealth(context)
          .then(() => context.storeFor(call).range(range, options))
          .then(rangeAnswer, throwGrpcError);
      const reply =
        range.end === undefined
          ? context.storeFor(call).range(range, options)
          : readList(context, range, call, options, {
              begin: () => parts.clear(),
              take: (kvs) => parts.add("kvs", kvs),
            });
      return reply.then(rangeAnswer, throwGrpcError);
    }),
    finiteStream("/etcdserverpb.KV/RangeStream", [], RangeRequest, RangeStreamResponse, async (requests, send, call) =>
      asked(streamRange(context, await firstOf(requests), send, call)),
    ),
    unary(
      "/etcdserverpb.KV/Put",
      ["/v3/kv/put"],
      PutRequest,
      PutResponse,
      (request, call) => transact(alone(putOf(request)), call, putAnswer),
      maxRequestBytes,
    ),
    unary(
      "/etcdserverpb.KV/DeleteRange",
      ["/v3/kv/deleterange"],
      DeleteRangeRequest,
      DeleteRangeResponse,
      (request, call) => transact(alone(deleteOf(request)), call, deleteAnswer),
      maxRequestBytes,
    ),
    unary(
      "/etcdserverpb.KV/Txn",
      ["/v3/kv/txn"],
      TxnRequest,
      TxnResponse,
      (request, call) => {
        const transaction = transactionOf(request, limits.maxOperations);
        const options = readOptionsOf(call, isSerializable(request));
        // A client that gives up and asks again must not leave its earlier lists running.
        const asking = hasList(transaction) ? { ...options, signal: call.signal, isLong: true } : options;
        return transact(transaction, call, txnAnswer, asking);
      },
      maxRequestBytes,
    ),
    unary(
      "/etcdserverpb.KV/Compact",
      ["/v3/kv/compaction"],
      CompactionRequest,
      CompactionResponse,
      async ({ revision }, call) => {
        // etcd treats 0 and negative numbers as revisions that were always compacted.
        if (revision <= 0) throw etcdError("compacted");
        return { header: context.header(await asked(context.storeFor(call).compact(revision, optionsOf(call)))) };
      },
    ),
  ];
}

type Header = Draft<typeof ResponseHeader>;

/** The transaction that consists of one operation. */
function alone(operation: Operation): Transaction {
  return { compare: [], success: [operation], failure: [] };
}

function hasList({ success, failure }: Transaction): boolean {
  return success.some(isList) || failure.some(isList);
}

function isList(operation: Operation): boolean {
  if (operation.kind === "transaction") return hasList(operation.transaction);
  return operation.kind === "range" && operation.end !== undefined;
}

/** etcd's STM reads in this way. */
function isSerializable({ success, failure }: TxnRequest): boolean {
  const isSerializableRange = ({ request_range: range }: RequestOp): boolean => range?.serializable === true;
  return (
    success.length + failure.length > 0 && success.every(isSerializableRange) && failure.every(isSerializableRange)
  );
}

function rangeResponse({ records, more, count }: RangeReply, header: Header): Draft<typeof RangeResponse> {
  return { header, kvs: keyValuesOf(records), more, count };
}

function putResponse(previous: KeyRecord | undefined, header: Header): Draft<typeof PutResponse> {
  return { header, prev_kv: previous && keyValueOf(previous) };
}

function deleteResponse(
  { deleted, previous }: { readonly deleted: number; readonly previous: readonly KeyRecord[] },
  header: Header,
): Draft<typeof DeleteRangeResponse> {
  return { header, deleted, prev_kvs: keyValuesOf(previous) };
}

/**
 * Answers within a transaction have headers that contain only a revision: the one of the store after the operation.
 *
 * @param done the present revision, which all operations of the transaction share
 */
function txnResponse(
  { revision, succeeded, replies }: TransactionReply,
  outer: Header,
  done = { revision: replies.some(changes) ? revision - 1 : revision },
): TxnResponse {
  const responses = replies.map((reply): ResponseOp => {
    if (reply.kind === "transaction") return { response_txn: txnResponse(reply, {}, done) };
    if (changes(reply)) done.revision = revision;
    const header = { revision: done.revision };
    if (reply.kind === "range") return { response_range: rangeResponse(reply, header) };
    if (reply.kind === "put") return { response_put: putResponse(reply.previous, header) };
    return { response_delete_range: deleteResponse(reply, header) };
  });
  return { header: outer, succeeded, responses };
}

function changes(reply: OperationReply): boolean {
  if (reply.kind === "transaction") return reply.replies.some(changes);
  return reply.kind === "put" || (reply.kind === "delete" && reply.deleted > 0);
}
