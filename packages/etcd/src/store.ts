/** The calls of the store that the server makes. They are the same on a node's own replica and on a client's session. */
import { eachOf, promiseOf, resultOf } from "@synod/calls/internal";
import type { KeyValueClient } from "@synod/client";
import {
  describeLease,
  internalsOf,
  isWhole,
  listLeases,
  readRange,
  readWhole,
  SessionStore,
  tellPages,
} from "@synod/client/internal";
import type { Decode, Encode, ReadOptions, ReadPage, ReplicatedStore, StoreCallOptions } from "@synod/client/internal";
import * as format from "@synod/store/internal";
import type { AccountsWritten, EncodedRecords, HistoryPage, HistoryRequest, LeaseRecord } from "@synod/store/internal";
import type { PageOf, PageQuery, RangeReply, RangeRequest, StoreStatus } from "@synod/store/internal";
import type { HistorySettings, StoredAccounts, Transaction, TransactionReply } from "@synod/store/internal";

export type { CallOptions } from "@synod/calls/internal";
export type { ReadOptions, StoreCallOptions } from "@synod/client/internal";
export type { Comparison, KeyChange, KeyRange, KeyRecord, LeaseRecord, Operation } from "@synod/store/internal";
export type { OperationReply, OrderBy, RangeReply, RangeRequest, RevisionChanges } from "@synod/store/internal";
export type { StoreStatus, Transaction, TransactionReply } from "@synod/store/internal";

/** A client of the store, from `Cluster.client` or `connect`. */
export type EtcdStore = KeyValueClient;

/** The accounts, with the revision that the store had when they were read. */
export type ReadAccounts = StoredAccounts & { readonly revision: number };

/** @param renewals a second client for leases @throws TypeError for anything else than clients */
export function storeOf(client: EtcdStore, renewals = client): Store {
  return new Store(new SessionStore(internalsOf(client).connection, internalsOf(renewals).connection));
}

export class Store {
  readonly #replicated: ReplicatedStore;
  readonly #accountsVersion: number | undefined;

  constructor(replicated: ReplicatedStore, accountsVersion?: number) {
    this.#replicated = replicated;
    this.#accountsVersion = accountsVersion;
  }

  /** A store whose calls for keys and leases reject with `accountsChanged` unless the accounts have this version when they run. */
  ifAccounts(version: number): Store {
    return new Store(this.#replicated, version);
  }

  /** The cheapest read. */
  status(options?: ReadOptions): Promise<StoreStatus> {
    return this.#read(format.encodeStatus, format.readStatus, options);
  }

  range(request: RangeRequest, options?: ReadOptions): Promise<RangeReply> {
    if (request.end !== undefined)
      return promiseOf(readRange(request, this.#pageReader(format.readRangePage, options)));
    return this.#read((query) => format.encodeRange(query, request), format.readRangePage, options);
  }

  /** The pages of a range, all as of one revision. @param convert gets records that are valid only during its call */
  async *pages<Records>(
    request: RangeRequest,
    convert: (records: EncodedRecords) => Records,
    options?: ReadOptions,
  ): AsyncGenerator<PageOf<Records>, void> {
    const decode = (reply: Parameters<Decode<unknown>>[0]) => {
      const page = format.readEncodedPage(reply);
      const last = page.endsEarly ? page.records.at(-1) : undefined;
      const kept = last && { key: new Uint8Array(last.key) };
      return { ...page, records: { length: page.records.length, at: () => kept, converted: convert(page.records) } };
    };
    for await (const page of eachOf(tellPages(request, this.#pageReader(decode, { ...options, isLong: true }))))
      yield { ...page, records: page.records.converted };
  }

  /** A command, or a read if it cannot write. */
  async transact(transaction: Transaction, options?: ReadOptions): Promise<TransactionReply> {
    const encode: Encode = (call) => format.encodePagedTransaction(call, transaction);
    const reply = await (format.mayWrite(transaction)
      ? this.#replicated.commit(this.#guarded(encode), format.readPagedReply, options)
      : this.#read(encode, format.readPagedReply, options));
    if (isWhole(reply)) return reply;
    const later = { ...options, consistency: "serializable", isLong: true } as const;
    return readWhole(transaction, reply, {
      page: this.#pageReader(format.readRangePage, later),
      history: (request) => resultOf(this.history(request, later)),
    });
  }

  /** A page of the log of changes. With `mayWait`, the answer may wait for a change. */
  history(request: HistoryRequest, options?: ReadOptions): Promise<HistoryPage> {
    const encode: Encode = (query) => format.encodeHistory(query, request);
    if (request.mayWait !== true) return this.#replicated.read(encode, format.readHistoryTogether, options);
    const hasNews = ({ revision }: HistoryPage): boolean => revision >= request.from.slot;
    return this.#replicated.changes(encode, format.readHistoryTogether, { ...options, hasNews });
  }

  /** Resolves with the present revision. */
  compact(revision: number, options?: StoreCallOptions): Promise<number> {
    const encode = this.#guarded((command) => format.encodeCompact(command, revision));
    return this.#replicated.commit(encode, format.readStoreRevision, options);
  }

  /** Sets the history for clients of etcd. It counts unless a program has called `retain`. */
  keepHistory(history: HistorySettings, options?: StoreCallOptions): Promise<number> {
    const encode: Encode = (command) => format.encodeKeepHistory(command, history);
    return this.#replicated.commit(encode, format.readStoreRevision, options);
  }

  /** @param id 0n for any free one */
  grantLease(id: bigint, ttlSeconds: number, options?: StoreCallOptions): Promise<LeaseRecord> {
    const encode = this.#guarded((command) => format.encodeGrant(command, id, ttlSeconds));
    return this.#replicated.leases(encode, format.readLease, options);
  }

  renewLease(id: bigint, options?: StoreCallOptions): Promise<LeaseRecord> {
    const encode = this.#guarded((command) => format.encodeRenew(command, id));
    return this.#replicated.leases(encode, format.readLease, options);
  }

  /** Resolves with the revision afterwards. */
  revokeLease(id: bigint, options?: StoreCallOptions): Promise<number> {
    const encode = this.#guarded((command) => format.encodeRevoke(command, id));
    return this.#replicated.leases(encode, format.readStoreRevision, options);
  }

  /** Like `revokeLease`, but rejects with `keyOutside` if the lease has a key outside these ranges when the command runs. */
  async revokeWithin(id: bigint, ranges: readonly format.KeyBounds[], options?: StoreCallOptions): Promise<number> {
    // The read keeps most refusals out of the log. That includes one by a store without the command, which a replay would not repeat.
    await this.#read((query) => format.encodeLeaseWithin(query, id, ranges), format.readOk, options);
    const encode = this.#guarded((command) => format.encodeRevokeWithin(command, id, ranges));
    return this.#replicated.leases(encode, format.readStoreRevision, options);
  }

  lease(id: bigint, withKeys: boolean, options?: ReadOptions): Promise<LeaseRecord> {
    return describeLease(id, withKeys, (encode, decode) => this.#read(encode, decode, options));
  }

  leases(options?: ReadOptions): Promise<readonly bigint[]> {
    return listLeases((encode, decode) => this.#read(encode, decode, { ...options, isLong: true }));
  }

  accounts(options?: ReadOptions): Promise<ReadAccounts> {
    const encode: Encode = (query) => format.encodeAccounts(query, undefined);
    return this.#replicated.read(encode, format.readAccounts, { ...options, isAdministrative: true });
  }

  /** Waits a while for accounts with a higher version. */
  async accountsAfter(after: number, signal: AbortSignal): Promise<ReadAccounts | undefined> {
    const encode: Encode = (query) => format.encodeAccounts(query, after);
    const hasNews = ({ version }: ReadAccounts): boolean => version > after;
    const read = await this.#replicated.changes(encode, format.readAccounts, {
      signal,
      isAdministrative: true,
      hasNews,
    });
    return hasNews(read) ? read : undefined;
  }

  /** Replaces the accounts if they have this version. */
  writeAccounts(version: number, bytes: Uint8Array): Promise<AccountsWritten> {
    const encode: Encode = (command) => format.encodeWriteAccounts(command, { version, bytes });
    return this.#replicated.commit(encode, format.readAccountsWritten, { isAdministrative: true });
  }

  #guarded(encode: Encode): Encode {
    const version = this.#accountsVersion;
    return version === undefined ? encode : (call) => format.encodeIfAccounts(call, version, encode);
  }

  #read<Answer>(encode: Encode, decode: Decode<Answer>, options: ReadOptions | undefined): Promise<Answer> {
    const guarded = this.#guarded(encode);
    const answer = this.#replicated.read(guarded, decode, options);
    if (options?.consistency !== "serializable") return answer;
    // The read may name a revision that another node has just answered, as Go's STM does. It then needs a read index.
    return answer.catch((failure: unknown) => {
      if (!isRefusal(failure, "futureRevision")) throw failure;
      return this.#replicated.read(guarded, decode, { ...options, consistency: "linearizable" });
    });
  }

  /** Later pages belong to the revision of an earlier answer, so they need neither a read index nor its accounts. */
  #pageReader<Page>(decode: Decode<Page>, options: ReadOptions | undefined): ReadPage<Page> {
    return (request: PageQuery) => {
      const encode: Encode = (query) => format.encodeRange(query, request);
      if (request.isContinued !== true) return resultOf(this.#read(encode, decode, options));
      return resultOf(this.#replicated.read(encode, decode, { ...options, consistency: "serializable" }));
    };
  }
}

export function isRefusal(failure: unknown, reason: format.StoreErrorReason): failure is format.StoreError {
  return failure instanceof format.StoreError && failure.reason === reason;
}
