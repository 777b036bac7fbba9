/**
 * The accounts of a store that may still be an earlier one. When such a store becomes a current one, it copies the
 * empty key to its accounts. From then on that key is an ordinary one, so no value of it counts that was read or written
 * afterwards.
 */
import { setTimeout } from "node:timers/promises";
import { internalsOf } from "@synod/client/internal";
import {
  InternalAccounts,
  type AccountInternals,
  type AccountStorage,
  type ReadAccounts,
  type StoredAccounts,
} from "../auth/account-storage.ts";
import type { EtcdStore } from "../store.ts";
import { AccountsKey } from "./accounts-key.ts";

/** How often a node asks whether the store has become a current one, in milliseconds. */
const pollMs = 100;

/** An object that is no client of Synod has only keys. */
export function storageOf(
  store: EtcdStore,
  internals: AccountInternals | undefined = internalsOf(store),
): AccountStorage {
  return internals === undefined ? new AccountsKey(store) : new UpgradingAccounts(store, internals);
}

class UpgradingAccounts implements AccountStorage {
  readonly #internals: AccountInternals;
  readonly #earlier: AccountsKey;
  readonly #current: InternalAccounts;
  #isCurrent = false;

  constructor(store: EtcdStore, internals: AccountInternals) {
    this.#internals = internals;
    this.#earlier = new AccountsKey(store);
    this.#current = new InternalAccounts(internals);
  }

  async read(): Promise<ReadAccounts> {
    if (await this.#hasSwitched()) return this.#current.read();
    const stored = await this.#earlier.read();
    return (await this.#hasSwitched()) ? this.#current.read() : stored;
  }

  async write(seen: StoredAccounts, bytes: Uint8Array): Promise<StoredAccounts | undefined> {
    if (!seen.isLegacy) return this.#current.write(seen, bytes);
    const written = await this.#earlier.write(seen, bytes);
    if (written === undefined || !(await this.#hasSwitched())) return written;
    // The switch replaces accounts in the key. If they are still there, they came too late to be copied.
    return (await this.#earlier.remove(bytes)) ? undefined : written;
  }

  async *follow(seen: StoredAccounts, signal: AbortSignal): AsyncGenerator<StoredAccounts, void> {
    if (!seen.isLegacy) return yield* this.#current.follow(seen, signal);
    yield* this.#followKey(seen, signal);
    if (!this.#isCurrent || signal.aborted) return;
    const first = await this.#current.read();
    yield first;
    yield* this.#current.follow(first, signal);
  }

  /** Ends at the switch. That does not change a key without accounts, so the store is also polled. */
  async *#followKey(seen: StoredAccounts, signal: AbortSignal): AsyncGenerator<StoredAccounts, void> {
    const over = new AbortController();
    const either = AbortSignal.any([signal, over.signal]);
    // If polling fails, the accounts are not followed any more, and the next caller reads them again.
    const end = (): void => over.abort();
    this.#poll(either).then(end, end);
    try {
      for await (const stored of this.#earlier.follow(seen, either)) {
        if (await this.#hasSwitched({ deadlineMs: Infinity, signal })) return;
        yield stored;
      }
    } finally {
      end();
    }
  }

  async #poll(signal: AbortSignal): Promise<void> {
    const own = { staleMs: Infinity, deadlineMs: Infinity, signal };
    while (!(await this.#hasSwitched(own))) await setTimeout(pollMs, undefined, { signal, ref: false });
  }

  async #hasSwitched(options?: Parameters<AccountInternals["status"]>[0]): Promise<boolean> {
    if (!this.#isCurrent && (await this.#internals.status(options)).isCurrent) this.#isCurrent = true;
    return this.#isCurrent;
  }
}
