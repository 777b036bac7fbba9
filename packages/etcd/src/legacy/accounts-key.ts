/** An earlier store has the accounts under the empty key, which clients of etcd cannot name. */
import type { AccountStorage, ReadAccounts, StoredAccounts } from "../auth/account-storage.ts";
import type { EtcdStore } from "../store.ts";

const key = new Uint8Array(0);

/** The version of these accounts is a revision of the store in which the key had this value. */
export class AccountsKey implements AccountStorage {
  readonly #store: EtcdStore;

  constructor(store: EtcdStore) {
    this.#store = store;
  }

  async read(): Promise<ReadAccounts> {
    const { records, revision } = await this.#store.range({ key });
    return { bytes: records[0]?.value, version: revision, revision, isLegacy: true };
  }

  async write(seen: StoredAccounts, bytes: Uint8Array): Promise<StoredAccounts | undefined> {
    const { succeeded, revision } = await this.#store.transact({
      compare: [{ key, target: "modRevision", is: "less", operand: seen.version + 1 }],
      success: [{ kind: "put", key, value: bytes }],
      failure: [],
    });
    return succeeded ? { bytes, version: revision, isLegacy: true } : undefined;
  }

  /** Deletes the key if it has this value. Resolves with whether it had. */
  async remove(bytes: Uint8Array): Promise<boolean> {
    const { succeeded } = await this.#store.transact({
      compare: [{ key, target: "value", is: "equal", operand: bytes }],
      success: [{ kind: "delete", key }],
      failure: [],
    });
    return succeeded;
  }

  async *follow(seen: StoredAccounts, signal: AbortSignal): AsyncGenerator<StoredAccounts, void> {
    for await (const { changes, revision } of this.#store.changes({ key, from: seen.version + 1, signal })) {
      for (const { kind, record } of changes) {
        yield { bytes: kind === "put" ? record.value : undefined, version: revision, isLegacy: true };
      }
    }
  }
}
