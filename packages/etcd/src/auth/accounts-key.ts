/** A `store` of the program's own has only keys. It has the accounts under the empty key, which clients of etcd cannot name. */
import { internalsOf } from "@synod/client/internal";
import type { EtcdStore } from "../store.ts";
import { InternalAccounts, type AccountStorage, type ReadAccounts, type StoredAccounts } from "./account-storage.ts";

const key = new Uint8Array(0);

/** The key is the place of the accounts only if the store is no client of Synod. */
export function storageOf(store: EtcdStore): AccountStorage {
  const internals = internalsOf(store);
  return internals === undefined ? new AccountsKey(store) : new InternalAccounts(internals);
}

/** The version of these accounts is a revision of the store in which the key had this value. */
export class AccountsKey implements AccountStorage {
  readonly isInKey = true;
  readonly #store: EtcdStore;

  constructor(store: EtcdStore) {
    this.#store = store;
  }

  async read(): Promise<ReadAccounts> {
    const { records, revision } = await this.#store.range({ key });
    return { bytes: records[0]?.value, version: revision, revision };
  }

  async write(seen: StoredAccounts, bytes: Uint8Array): Promise<StoredAccounts | undefined> {
    const { succeeded, revision } = await this.#store.transact({
      compare: [{ key, target: "modRevision", is: "less", operand: seen.version + 1 }],
      success: [{ kind: "put", key, value: bytes }],
      failure: [],
    });
    return succeeded ? { bytes, version: revision } : undefined;
  }

  async *follow(seen: StoredAccounts, signal: AbortSignal): AsyncGenerator<StoredAccounts, void> {
    for await (const { changes, revision } of this.#store.changes({ key, from: seen.version + 1, signal })) {
      for (const { kind, record } of changes) {
        yield { bytes: kind === "put" ? record.value : undefined, version: revision };
      }
    }
  }
}
