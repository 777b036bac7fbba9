/** The store with the permissions of one user: each call is checked before it is made. */
import { StoreError } from "@synod/client";
import { callEach } from "../call-each.ts";
import type { CallOptions, EtcdStore, Operation, Transaction } from "../store.ts";
import type { Caller } from "./caller.ts";

type Given<Name extends keyof EtcdStore> = Parameters<EtcdStore[Name]>;
type Answer<Name extends keyof EtcdStore> = ReturnType<EtcdStore[Name]>;

export class GuardedStore implements EtcdStore {
  readonly #store: EtcdStore;
  readonly #caller: Caller;

  constructor(store: EtcdStore, caller: Caller) {
    this.#store = store;
    this.#caller = caller;
  }

  async range(...[request, options]: Given<"range">): Answer<"range"> {
    this.#caller.requireRead(request);
    return this.#store.range(request, options);
  }

  async transact(...[transaction, options]: Given<"transact">): Answer<"transact"> {
    this.#caller.requireTransaction(transaction);
    // A lease deletes its keys when it ends, so the user needs permission for all keys that it already has.
    for (const lease of new Set(leasesIn(transaction))) await this.#requireLease(lease, options);
    return this.#store.transact(transaction, options);
  }

  async compact(...[revision, options]: Given<"compact">): Answer<"compact"> {
    this.#caller.requireAdministrator();
    return this.#store.compact(revision, options);
  }

  async grantLease(...given: Given<"grantLease">): Answer<"grantLease"> {
    this.#caller.requireLeases();
    return this.#store.grantLease(...given);
  }

  async revokeLease(...[id, options]: Given<"revokeLease">): Answer<"revokeLease"> {
    await this.#requireLease(id, options);
    return this.#store.revokeLease(id, options);
  }

  async renewLease(...[id, options]: Given<"renewLease">): Answer<"renewLease"> {
    await this.#requireLease(id, options);
    return this.#store.renewLease(id, options);
  }

  async lease(...[id, options]: Given<"lease">): Answer<"lease"> {
    this.#caller.requireUser();
    const lease = await this.#store.lease(id, options);
    for (const key of lease.keys) this.#caller.requireRead({ key });
    return lease;
  }

  async leases(...[options]: Given<"leases">): Answer<"leases"> {
    this.#caller.requireUser();
    const leases = await this.#store.leases(options);
    if (this.#caller.isRoot) return leases;
    await callEach(leases, async (id) => {
      for (const key of await this.#keysOf(id, options)) this.#caller.requireRead({ key });
    });
    return leases;
  }

  changes(...[options]: Given<"changes">): Answer<"changes"> {
    this.#caller.requireRead(options);
    return this.#store.changes(options);
  }

  /** The keys of a lease are deleted with it, so changing a lease needs permission to write these keys. */
  async #requireLease(id: bigint, options: CallOptions | undefined): Promise<void> {
    this.#caller.requireLeases();
    if (this.#caller.isRoot) return;
    for (const key of await this.#keysOf(id, options)) this.#caller.requireWrite({ key });
  }

  /** A lease that does not exist has no keys. The call itself reports that it is missing, if that matters. */
  async #keysOf(id: bigint, options: CallOptions | undefined): Promise<readonly Uint8Array[]> {
    try {
      return (await this.#store.lease(id, { ...options, keys: true })).keys;
    } catch (failure) {
      if (failure instanceof StoreError && failure.reason === "noLease") return [];
      throw failure;
    }
  }
}

function leasesIn({ success, failure }: Transaction): readonly bigint[] {
  return [...success, ...failure].flatMap((operation: Operation) => {
    if (operation.kind === "transaction") return leasesIn(operation.transaction);
    return operation.kind === "put" && operation.lease ? [operation.lease] : [];
  });
}
