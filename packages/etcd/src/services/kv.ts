/**
 * etcd's KV service.
 */
import { forwarded } from "@synod/client/internal";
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
  type ResponseOp,
} from "../messages/kv.ts";
import type { Draft } from "../protobuf/message.ts";
import { firstOf, stream, unary, type Call, type Method } from "../server/method.ts";
import type { Operation, OperationReply, RangeReply, TransactionReply } from "../store.ts";
import { asked, optionsOf, serializable } from "./asking.ts";
import type { Backing } from "./backing.ts";
import { deleteOf, keyValueOf, putOf, rangeOf, transactionOf } from "./conversions.ts";
import { streamRange } from "./range-stream.ts";

/** The largest request that may write, which is etcd's default, and all that the store takes. */
export const requestBytesLimit = 1.5 * 1024 * 1024;

export interface RequestLimits {
  /** The largest request that may write; 1.5 MiB by default and at most. */
  readonly maxRequestBytes?: number | undefined;
  /** The largest number of operations in a list of a transaction; 128 by default. */
  readonly maxOperations?: number | undefined;
}

export function kvMethods(backing: Backing, limits: RequestLimits = {}): readonly Method[] {
  const maxRequestBytes = Math.min(limits.maxRequestBytes ?? Infinity, requestBytesLimit);
  /** Runs a single operation as a transaction. */
  const transactOne = async (operation: Operation, call: Call) => {
    const transaction = { compare: [], success: [operation], failure: [] };
    const store = await backing.storeFor(call);
    const { revision, replies } = await asked(store.transact(transaction, optionsOf(call)));
    return { header: backing.header(revision), reply: replies[0] };
  };
  return [
    unary("/etcdserverpb.KV/Range", ["/v3/kv/range"], RangeRequest, RangeResponse, async (request, call) => {
      const range = { ...rangeOf(request), ...(request.serializable ? serializable : {}) };
      const store = await backing.storeFor(call);
      const reply = await asked(store.range(range, forwarded(optionsOf(call))));
      return { ...rangeResponse(reply), header: backing.header(reply.revision) };
    }),
    stream("/etcdserverpb.KV/RangeStream", [], RangeRequest, RangeStreamResponse, async (requests, send, call) =>
      asked(streamRange(backing, await firstOf(requests), send, call)),
    ),
    unary(
      "/etcdserverpb.KV/Put",
      ["/v3/kv/put"],
      PutRequest,
      PutResponse,
      async (request, call) => {
        const { header, reply } = await transactOne(putOf(request), call);
        return { ...(reply?.kind === "put" ? putResponse(reply) : {}), header };
      },
      maxRequestBytes,
    ),
    unary(
      "/etcdserverpb.KV/DeleteRange",
      ["/v3/kv/deleterange"],
      DeleteRangeRequest,
      DeleteRangeResponse,
      async (request, call) => {
        const { header, reply } = await transactOne(deleteOf(request), call);
        return { ...(reply?.kind === "delete" ? deleteResponse(reply) : {}), header };
      },
      maxRequestBytes,
    ),
    unary(
      "/etcdserverpb.KV/Txn",
      ["/v3/kv/txn"],
      TxnRequest,
      TxnResponse,
      async (request, call) => {
        const transaction = transactionOf(request, limits.maxOperations);
        const store = await backing.storeFor(call);
        const reply = await asked(store.transact(transaction, optionsOf(call)));
        return { ...txnResponse(reply), header: backing.header(reply.revision) };
      },
      maxRequestBytes,
    ),
    unary(
      "/etcdserverpb.KV/Compact",
      ["/v3/kv/compaction"],
      CompactionRequest,
      CompactionResponse,
      async ({ revision }, call) => {
        const store = await backing.storeFor(call);
        // etcd treats 0 and negative numbers as revisions that were always compacted.
        if (revision <= 0) throw etcdError("compacted");
        return { header: backing.header(await asked(store.compact(revision, optionsOf(call)))) };
      },
    ),
  ];
}

type ReplyOf<Kind extends OperationReply["kind"]> = Extract<OperationReply, { readonly kind: Kind }>;

function rangeResponse({ records, more, count }: RangeReply): Draft<typeof RangeResponse> {
  return { kvs: records.map(keyValueOf), more, count };
}

function putResponse({ previous }: ReplyOf<"put">): Draft<typeof PutResponse> {
  return previous === undefined ? {} : { prev_kv: keyValueOf(previous) };
}

function deleteResponse({ deleted, previous }: ReplyOf<"delete">): Draft<typeof DeleteRangeResponse> {
  return { deleted, prev_kvs: previous.map(keyValueOf) };
}

/**
 * Answers within a transaction have headers that contain only a revision: the one of the store after the operation.
 *
 * @param done the present revision, which all operations of the transaction share
 */
function txnResponse(
  { revision, succeeded, replies }: TransactionReply,
  done = { revision: replies.some(changes) ? revision - 1 : revision },
): TxnResponse {
  const responses = replies.map((reply): ResponseOp => {
    if (reply.kind === "transaction") return { response_txn: { ...txnResponse(reply, done), header: {} } };
    if (changes(reply)) done.revision = revision;
    const header = { revision: done.revision };
    if (reply.kind === "range") return { response_range: { ...rangeResponse(reply), header } };
    if (reply.kind === "put") return { response_put: { ...putResponse(reply), header } };
    return { response_delete_range: { ...deleteResponse(reply), header } };
  });
  return { succeeded, responses };
}

function changes(reply: OperationReply): boolean {
  if (reply.kind === "transaction") return reply.replies.some(changes);
  return reply.kind === "put" || (reply.kind === "delete" && reply.deleted > 0);
}
