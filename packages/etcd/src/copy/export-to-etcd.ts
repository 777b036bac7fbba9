/** Copies a store into a running etcd. */
import type { CallOptions } from "@synod/calls/internal";
import type { KeyRecord } from "@synod/store/internal";
import { randomBytes } from "node:crypto";
import type { Accounts } from "../auth/accounts.ts";
import { KnownAccounts } from "../auth/known-accounts.ts";
import type { EtcdConnection } from "../remote/connection.ts";
import { leaseOf, leasesOf, pagesOf } from "../snapshot/read-store.ts";
import { storeOf, type EtcdStore } from "../store.ts";
import { copy } from "./copy.ts";
import { addAccounts, etcdKeys, etcdLeases } from "./etcd-target.ts";
import { RenewedLeases } from "./renewed-leases.ts";

export interface Exported {
  readonly keys: number;
  readonly leases: number;
  readonly users: number;
  /** Users that need a new password before they can log in, because a running etcd accepts no hashed passwords. */
  readonly withoutPassword: readonly string[];
}

/** The users and roles of etcd's clients. */
export async function storedAccounts(store: EtcdStore): Promise<Accounts> {
  return new KnownAccounts(storeOf(store)).refresh();
}

/**
 * Copies all keys with their leases, and the users and roles that the etcd lacks. Other data in the etcd is kept.
 * Rejects with a GrpcError, or with an error of the store. After an error, calling it again continues the copy.
 */
export async function exportToEtcd(
  store: EtcdStore,
  etcd: EtcdConnection,
  tell: (copied: number) => void = () => undefined,
  options?: CallOptions,
): Promise<Exported> {
  const leases = await leasesOf(storeOf(store), await store.leases(options), options);
  const source = {
    leases,
    records: recordsOf(store, options),
    leaseOf: (id: bigint) => leaseOf(storeOf(store), id, options),
  };
  using copies = new RenewedLeases(etcdLeases(etcd));
  const keys = await copy(source, { ...etcdKeys(etcd), leases: copies }, tell);
  const accounts = await storedAccounts(store);
  const withoutPassword = await addAccounts(etcd, accounts, () => randomBytes(24).toString("base64url"));
  await copies.renewAll();
  return { keys, leases: leases.length, users: Object.keys(accounts.users).length, withoutPassword };
}

async function* recordsOf(store: EtcdStore, options?: CallOptions): AsyncGenerator<KeyRecord, void> {
  for await (const { records } of pagesOf(store, options)) yield* records;
}
