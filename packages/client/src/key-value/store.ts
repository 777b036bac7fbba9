/**
 * The calls of the store that need revisions: ranges, also of the past, transactions, changes and leases.
 */
import {
  promiseForCaller,
  lasting,
  requireKnown,
  signalOption,
  passed,
  answerTo,
  promiseOf,
  resultOf,
  LockLost,
} from "@synod/calls/internal";
import type { CallOptions, QueryOptions, Known, Routine } from "@synod/calls/internal";
import {
  encodeCompact,
  encodeGrant,
  encodeHistory,
  encodeRange,
  encodeRenew,
  encodeRetain,
  encodeRevoke,
  mayWrite,
  readHistory,
  readLease,
  readRangePage,
  readStoreRevision,
  requireSingleWrites,
  encodePagedTransaction,
  readPagedReply,
} from "@synod/store/internal";
import type {
  LeaseRecord,
  RangeReply,
  RangeRequest,
  Retention,
  Transaction,
  TransactionReply,
} from "@synod/store/internal";
import type { ByteReader, ByteWriter } from "@synod/wire";
import { withJson } from "../base/json.ts";
import type { Connection } from "../session/connection.ts";
import { leaseSecondsOf, retentionOf, revisionOf } from "./amounts.ts";
import { Attempt, isCompactedAttempt } from "./attempt.ts";
import { backoffMs } from "./backoff.ts";
import { Changes, changesOptions, type ChangesOptions } from "./changes.ts";
import { StoreInternals } from "./internals.ts";
import { keepLease } from "./keep-lease.ts";
import { describeLease, listLeases } from "./lease-reads.ts";
import {
  keyRangeOf,
  rangeOf,
  rangeOptions,
  transactionOf,
  type TransactionRequest,
  type WithKeys,
} from "./requests.ts";
import { readRange, sessionPages } from "./whole-range.ts";
import { isWhole, readWhole, type ReplyReads } from "./whole-reply.ts";
import { ownOptions, requireLock, storeOptions, underLock, type WriteOptions } from "./write-options.ts";

/** A range can also be read from a replica that is slightly behind. */
export interface RangeQuery extends RangeRequest {
  readonly staleMs?: number | undefined;
}

export interface LeaseTerms {
  readonly id?: bigint;
  readonly ttlSeconds: number;
}

const rangeQueryOptions: Known<WithKeys<RangeQuery>> = { ...rangeOptions, staleMs: true };
const leaseTerms: Known<LeaseTerms> = { id: true, ttlSeconds: true };

/** The answer contains only the revision of the store. */
const onlyRevision = { key: new Uint8Array(0), countOnly: true } as const;

export class StoreClient {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
    Object.defineProperty(this, "internals", { value: new StoreInternals(connection) });
  }

  /**
   * The records of a key or of a range of keys, as they are now or as of an earlier revision. The read is linearizable
   * unless `staleMs` is set, and is not written to the log. Rejects with a StoreError for a revision that is compacted or
   * does not exist yet.
   */
  async range(query: WithKeys<RangeQuery>, options: QueryOptions = {}): Promise<RangeReply> {
    requireKnown("range", query, rangeQueryOptions);
    requireKnown("range", options, storeOptions);
    const { staleMs } = query;
    const request = rangeOf(query);
    const asked = staleMs === undefined ? options : { ...options, staleMs };
    this.#connection.requireRevisions();
    const reply = await this.#range(request, asked);
    reply.records.forEach(withJson);
    return reply;
  }

  #range(request: RangeRequest, options: QueryOptions | undefined): Promise<RangeReply> {
    const { session } = this.#connection;
    if (request.end !== undefined) return promiseOf(readRange(request, sessionPages(session, options)));
    // The record of a single key always fits into one page.
    return session.query((query) => encodeRange(query, request), readWholeRange, options);
  }

  /**
   * Runs one of two lists of operations, depending on the comparisons. All changes get the same revision. Rejects with
   * a StoreError when the transaction is refused, and with LockLost when `lock` has another holder; nothing has changed
   * then. Results may have any size. If large ones can no longer be read after a write, the call rejects with a
   * CommandRefused whose `outcome` is `unanswered`.
   */
  async transact(request: TransactionRequest, options: WriteOptions = {}): Promise<TransactionReply> {
    requireKnown("transact", options, storeOptions);
    const { lock } = options;
    const asked = transactionOf(request);
    const transaction = lock === undefined ? asked : underLock(lock, asked);
    requireSingleWrites(transaction);
    this.#connection.requireRevisions();
    const reply = recordsWithJson(await this.#transact(transaction, options));
    if (lock === undefined) return reply;
    const [nested] = reply.replies;
    if (nested?.kind !== "transaction") throw new LockLost({ key: lock.key });
    return nested;
  }

  #transact(transaction: Transaction, options: CallOptions): Promise<TransactionReply> {
    const { session } = this.#connection;
    const decode = (reply: ByteReader): TransactionReply | Promise<TransactionReply> => {
      const paged = readPagedReply(reply);
      return isWhole(paged) ? paged : readWhole(transaction, paged, this.#replyReads(options));
    };
    const encode = (writer: ByteWriter): void => encodePagedTransaction(writer, transaction);
    return promiseForCaller((resolve, reject) => {
      if (mayWrite(transaction)) session.submitCommand(encode, decode, resolve, reject, options);
      else session.submitQuery(encode, decode, resolve, reject, options);
    });
  }

  /**
   * Runs a function as a transaction, and resolves with its result. Its writes take effect together, and only if
   * nothing that it has read has changed meanwhile. Otherwise the function runs again, so it should have no other
   * effects.
   *
   * @example await store.atomically(async (attempt) => { const held = await attempt.get("counter");
   *   attempt.put("counter", String(Number(held === undefined ? 0 : new TextDecoder().decode(held.value)) + 1)); });
   */
  async atomically<Result>(run: (attempt: Attempt) => Promise<Result>, options?: WriteOptions): Promise<Result> {
    requireKnown("atomically", options, storeOptions);
    const own = ownOptions(options);
    for (let conflicts = 0; ; conflicts++) {
      const attempt = new Attempt(this, own);
      try {
        const result = await run(attempt);
        if (await attempt.commit()) return result;
      } catch (failure) {
        if (!isCompactedAttempt(failure)) throw failure;
      }
      await passed(backoffMs(conflicts), this.#connection.time, own.signal);
    }
  }

  /**
   * Reports every change of a key or a range exactly once and in order, from the revision `from` on, or from now on.
   * Changes of the same revision come together. It continues when nodes fail, and ends when the client closes. Throws a
   * StoreError if the next changes are compacted; its `revision` is the oldest one available.
   *
   * @example for await (const { revision, changes } of store.changes({ prefix, from: revision + 1 })) apply(revision,
   *   changes);
   */
  changes(options: WithKeys<ChangesOptions>): Changes {
    requireKnown("changes", options, changesOptions);
    const { session, time } = this.#connection;
    // A watch with `from` asks for the revision only to be refused by a protocol without revisions.
    const mustAsk = !options.from || !this.#connection.hasRevisions;
    const revision = (signal: AbortSignal): Routine<number> =>
      mustAsk ? resultOf(this.#revision(signal)) : answerTo((resolve) => resolve(0));
    return new Changes({ ...options, ...keyRangeOf(options) }, { session, now: time.now, revision });
  }

  /**
   * Removes everything older than a revision, and resolves with the store's present revision. Rejects with a StoreError
   * if this revision is already removed or does not exist yet.
   */
  async compact(revision: number, options?: WriteOptions): Promise<number> {
    requireKnown("compact", options, storeOptions);
    const through = revisionOf(revision);
    return this.#command((command) => encodeCompact(command, through), readStoreRevision, options);
  }

  /**
   * Limits the history that the store keeps; `Infinity` sets no limit. With `seconds` it also removes older changes. The
   * default is 100,000 changes and 32 MiB, or the history that the server for clients of etcd has set.
   */
  async retain(retention: Retention, options?: CallOptions): Promise<void> {
    requireKnown("retain", options, storeOptions);
    const limits = retentionOf(retention);
    await this.#command((command) => encodeRetain(command, limits), readStoreRevision, options);
  }

  /**
   * Grants a lease. Its keys are deleted when it has not been renewed for `ttlSeconds`, rounded up, or is revoked. `id`
   * is the number of the lease; by default, the store chooses a free one. Rejects with a StoreError if the number is in use.
   */
  async grantLease(terms: LeaseTerms, options?: WriteOptions): Promise<LeaseRecord> {
    requireKnown("grantLease", options, storeOptions);
    requireKnown("grantLease", terms, leaseTerms);
    const { id = 0n } = terms;
    const ttlSeconds = leaseSecondsOf(terms.ttlSeconds);
    this.#connection.requireLeases();
    return withJson(await this.#command((command) => encodeGrant(command, id, ttlSeconds), readLease, options));
  }

  /**
   * Ends a lease, deletes its keys in one revision, and resolves with the revision after that. Rejects with a StoreError if
   * the lease does not exist.
   */
  async revokeLease(id: bigint, options?: WriteOptions): Promise<number> {
    requireKnown("revokeLease", options, storeOptions);
    return this.#command((command) => encodeRevoke(command, id), readStoreRevision, options);
  }

  /** Renews a lease for its full time. Rejects with a StoreError if the lease does not exist. */
  async renewLease(id: bigint, options?: WriteOptions): Promise<LeaseRecord> {
    requireKnown("renewLease", options, storeOptions);
    return withJson(await this.#command((command) => encodeRenew(command, id), readLease, options));
  }

  /**
   * Renews a lease regularly. Resolves when the signal fires or the client closes. Rejects with a StoreError when the lease
   * has ended.
   */
  async keepLease(id: bigint, options: Pick<CallOptions, "signal"> = {}): Promise<void> {
    requireKnown("keepLease", options, signalOption);
    return keepLease((each) => this.renewLease(id, each), this.#connection, options.signal);
  }

  /** Describes a lease, with its keys if requested. Rejects with a StoreError if the lease does not exist. */
  async lease(id: bigint, asked: QueryOptions & { readonly keys?: boolean } = {}): Promise<LeaseRecord> {
    requireKnown("lease", asked, { keys: true, ...storeOptions });
    const { keys = false, ...options } = asked;
    return withJson(await describeLease(id, keys, (encode, decode) => this.#query(encode, decode, options)));
  }

  /** The numbers of all leases. */
  async leases(options?: QueryOptions): Promise<readonly bigint[]> {
    requireKnown("leases", options, storeOptions);
    return withJson(await listLeases((encode, decode) => this.#query(encode, decode, options)));
  }

  /** Only a transaction can compare a lock and write in one step. For other commands, the client compares the lock just before. */
  async #command<Answer>(
    encode: (command: ByteWriter) => void,
    decode: (reply: ByteReader) => Answer,
    options?: WriteOptions,
  ): Promise<Answer> {
    this.#connection.requireRevisions();
    if (options?.lock !== undefined) await requireLock(this, options);
    return this.#connection.session.command(encode, decode, options);
  }

  async #query<Answer>(
    encode: (query: ByteWriter) => void,
    decode: (reply: ByteReader) => Answer,
    options?: QueryOptions,
  ): Promise<Answer> {
    this.#connection.requireRevisions();
    return this.#connection.session.query(encode, decode, options);
  }

  async #revision(signal: AbortSignal): Promise<number> {
    const options = lasting(signal);
    return (await this.#query((query) => encodeRange(query, onlyRevision), readRangePage, options)).revision;
  }

  #replyReads(options: CallOptions): ReplyReads {
    const { session } = this.#connection;
    const upToDate = { ...options, staleMs: 0 };
    return {
      page: sessionPages(session, upToDate),
      history: (request) =>
        answerTo((resolve, reject) =>
          session.submitQuery((query) => encodeHistory(query, request), readHistory, resolve, reject, upToDate),
        ),
    };
  }
}

function recordsWithJson(transaction: TransactionReply): TransactionReply {
  for (const reply of transaction.replies) {
    if (reply.kind === "transaction") recordsWithJson(reply);
    else if (reply.kind === "range") reply.records.forEach(withJson);
    else if (reply.kind === "delete") reply.previous.forEach(withJson);
    else if (reply.previous !== undefined) withJson(reply.previous);
  }
  return transaction;
}

function readWholeRange(reply: ByteReader): RangeReply {
  const { endsEarly: _, ...whole } = readRangePage(reply);
  return whole;
}
