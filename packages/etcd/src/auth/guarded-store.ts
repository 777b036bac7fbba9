/** The store with the permissions of one caller. Each call is checked against the accounts of the slot in which it runs. */
import type {
  KeyRange,
  LeaseRecord,
  Operation,
  RangeReply,
  RangeRequest,
  Transaction,
  TransactionReply,
} from "@synod/store/internal";
import { callEach } from "../call-each.ts";
import type { Call } from "../server/method.ts";
import { isRefusal, type ReadOptions, type Store, type StoreCallOptions } from "../store.ts";
import type { Access } from "./access.ts";
import type { Caller } from "./caller.ts";

export class GuardedStore {
  readonly #access: Access;
  readonly #call: Call;

  constructor(access: Access, call: Call) {
    this.#access = access;
    this.#call = call;
  }

  range(request: RangeRequest, options?: ReadOptions): Promise<RangeReply> {
    return this.reading(request, (store) => store.range(request, options), options);
  }

  /** Runs a function that reads these keys. */
  reading<Answer>(range: KeyRange, read: (store: Store) => Promise<Answer>, options?: ReadOptions): Promise<Answer> {
    return this.#access.run(this.#call, (caller) => caller.requireRead(range), read, options);
  }

  transact(transaction: Transaction, options?: ReadOptions): Promise<TransactionReply> {
    return this.#withLeases(
      (caller) => caller.requireTransaction(transaction),
      () => new Set(leasesIn(transaction)),
      (store) => store.transact(transaction, options),
      options,
    );
  }

  compact(revision: number, options?: StoreCallOptions): Promise<number> {
    const check = (caller: Caller): void => caller.requireAdministrator();
    return this.#access.run(this.#call, check, (store) => store.compact(revision, options), options);
  }

  grantLease(id: bigint, ttlSeconds: number, options?: StoreCallOptions): Promise<LeaseRecord> {
    return this.#access.run(this.#call, requireLeases, (store) => store.grantLease(id, ttlSeconds, options), options);
  }

  revokeLease(id: bigint, options?: StoreCallOptions): Promise<number> {
    const revoke = (store: Store, { writableRanges }: Caller) =>
      writableRanges === undefined ? store.revokeLease(id, options) : store.revokeWithin(id, writableRanges, options);
    return this.#access.run(this.#call, requireLeases, revoke, options);
  }

  renewLease(id: bigint, options?: StoreCallOptions): Promise<LeaseRecord> {
    const renew = (store: Store) => store.renewLease(id, options);
    return this.#withLeases(requireLeases, () => [id], renew, options);
  }

  lease(id: bigint, withKeys: boolean, options?: ReadOptions): Promise<LeaseRecord> {
    const read = async (store: Store, caller: Caller) => {
      const lease = await store.lease(id, withKeys, options);
      for (const key of lease.keys) caller.requireRead({ key });
      return lease;
    };
    return this.#access.run(this.#call, requireUser, read, options);
  }

  leases(options?: ReadOptions): Promise<readonly bigint[]> {
    const read = async (store: Store, caller: Caller) => {
      const leases = await store.leases(options);
      await callEach(caller.isRoot ? [] : leases, async (id) => {
        for (const key of await keysOf(store, id, options)) caller.requireRead({ key });
      });
      return leases;
    };
    return this.#access.run(this.#call, requireUser, read, options);
  }

  /** The keys of a lease are deleted with it, so using a lease needs the permission to write all its keys. */
  #withLeases<Answer>(
    check: (caller: Caller) => void,
    leases: () => Iterable<bigint>,
    use: (store: Store) => Promise<Answer>,
    options: ReadOptions | undefined,
  ): Promise<Answer> {
    const checkKeys = async (store: Store, caller: Caller): Promise<Answer> => {
      for (const id of leases()) for (const key of await keysOf(store, id, options)) caller.requireWrite({ key });
      return use(store);
    };
    return this.#access.run(
      this.#call,
      check,
      (store, caller) => (caller.isRoot ? use(store) : checkKeys(store, caller)),
      options,
    );
  }
}

const requireLeases = (caller: Caller): void => caller.requireLeases();
const requireUser = (caller: Caller): void => void caller.requireUser();

/** A lease that does not exist has no keys. The call itself reports that it is missing, if that matters. */
async function keysOf(store: Store, id: bigint, options: ReadOptions | undefined): Promise<readonly Uint8Array[]> {
  try {
    return (await store.lease(id, true, options)).keys;
  } catch (failure) {
    if (isRefusal(failure, "noLease")) return [];
    throw failure;
  }
}

function leasesIn({ success, failure }: Transaction): readonly bigint[] {
  return [...success, ...failure].flatMap((operation: Operation) => {
    if (operation.kind === "transaction") return leasesIn(operation.transaction);
    return operation.kind === "put" && operation.lease ? [operation.lease] : [];
  });
}
