/** A server's copy of the accounts, which follows their changes. So a call is checked without reading them first. */
import { NotPermitted } from "@synod/calls/internal";
import { setTimeout } from "node:timers/promises";
import { codes, etcdError, GrpcError } from "../errors.ts";
import { throwGrpcError } from "../server/asking.ts";
import type { ReadAccounts, ReadOptions, Store } from "../store.ts";
import { decodeAccounts, encodeAccounts } from "./accounts-format.ts";
import { noAccounts, type Accounts } from "./accounts.ts";
import { withSecret } from "./tokens.ts";

/** The pause after the accounts could not be read, in milliseconds. */
const retryMs = 1000;
/** How often a write is repeated because another node wrote at the same time. */
const maxTries = 20;
const maxWaitingChanges = 10_000;
/** Each change copies the accounts, and other work waits for the whole group. */
const maxGroup = 128;

export type Change = (accounts: Accounts) => Accounts;

interface WaitingChange {
  readonly change: Change;
  readonly resolve: () => void;
  readonly reject: (failure: unknown) => void;
}

/** The accounts of one version. */
export interface AccountsCopy {
  readonly version: number;
  /** Undefined if they are unreadable. */
  readonly accounts: Accounts | undefined;
  /** Its calls run only while the accounts have this version. */
  readonly store: Store;
}

export class KnownAccounts {
  readonly #store: Store;
  /** The newest that this server has read or written. */
  #copy: AccountsCopy | undefined;
  #isFollowing = false;
  #reading: Promise<AccountsCopy> | undefined;
  readonly #waiting: WaitingChange[] = [];
  #isWriting = false;
  /** Called whenever `present` may have changed. */
  changed: () => void = () => undefined;

  constructor(store: Store) {
    this.#store = store;
  }

  /** Undefined unless the copy follows the store and is readable. An operator may just have replaced unreadable accounts. */
  get present(): AccountsCopy | undefined {
    return this.#isFollowing && this.#copy?.accounts !== undefined ? this.#copy : undefined;
  }

  /** The accounts of this node's replica. Calls at the same time share the read. */
  reread(): Promise<AccountsCopy> {
    return (this.#reading ??= this.#read({ consistency: "serializable" }).finally(() => (this.#reading = undefined)));
  }

  /** The accounts with all changes that any node has acknowledged. */
  async refresh(): Promise<Accounts> {
    return accountsOf(await this.#read());
  }

  /** Like `refresh`, with the revision that the store had at the same moment. */
  async withRevision(): Promise<{ readonly accounts: Accounts; readonly revision: number }> {
    const read = await this.#store.accounts().catch(explained);
    return { accounts: accountsOf(this.#copyOf(read)), revision: read.revision };
  }

  /** Follows the store until the signal fires. It begins without a caller, who might come only when the majority is lost. */
  async follow(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        await this.reread();
        this.#isFollowing = true;
        this.changed();
        for (;;) {
          const newer = await this.#store.accountsAfter(this.#copy?.version ?? 0, signal);
          if (newer !== undefined) this.#take(newer);
        }
      } catch {
        // Meanwhile each caller reads the accounts, and gets the error if that fails, too.
        this.#isFollowing = false;
        this.changed();
      }
      await setTimeout(retryMs, undefined, { ref: false });
    }
  }

  /**
   * Changes the newest accounts. The function runs again if another node changes them at the same time. Changes that
   * wait are written together (group commit).
   */
  change(change: Change): Promise<void> {
    if (this.#waiting.length >= maxWaitingChanges) return Promise.reject(etcdError("tooManyRequests"));
    return new Promise((resolve, reject) => {
      this.#waiting.push({ change, resolve, reject });
      if (!this.#isWriting) void this.#writeWaiting();
    });
  }

  async #writeWaiting(): Promise<void> {
    this.#isWriting = true;
    while (this.#waiting.length > 0) await this.#settle(this.#waiting.splice(0, maxGroup));
    this.#isWriting = false;
  }

  /** A group that makes the accounts too large is halved, so that only the changes that do not fit are refused. */
  async #settle(group: readonly WaitingChange[]): Promise<void> {
    try {
      const refusals = await this.#write(group);
      for (const each of group) {
        if (refusals.has(each)) each.reject(refusals.get(each));
        else each.resolve();
      }
    } catch (failure) {
      const isTooLarge = failure instanceof GrpcError && failure.reason === "requestTooLarge";
      if (isTooLarge && group.length > 1) {
        await this.#settle(group.slice(0, group.length >> 1));
        await this.#settle(group.slice(group.length >> 1));
      } else for (const { reject } of group) reject(failure);
    }
  }

  /** Resolves with the errors of the changes that were refused. */
  async #write(group: readonly WaitingChange[]): Promise<ReadonlyMap<WaitingChange, unknown>> {
    for (let tries = 0; tries < maxTries; tries++) {
      const seen = await this.#read();
      const refusals = new Map<WaitingChange, unknown>();
      let changed = accountsOf(seen);
      for (const each of group) {
        try {
          changed = each.change(changed);
        } catch (refusal) {
          refusals.set(each, refusal);
        }
      }
      changed = withSecret(changed);
      if (changed === seen.accounts) return refusals;
      const bytes = encodeAccounts(changed);
      const { isWritten, version } = await this.#store.writeAccounts(seen.version, bytes).catch(explained);
      if (!isWritten) continue;
      this.#take({ version, bytes });
      return refusals;
    }
    throw etcdError("tooManyRequests");
  }

  async #read(options?: ReadOptions): Promise<AccountsCopy> {
    const before = this.#copy;
    const read = await this.#store.accounts(options).catch(explained);
    // A later read has a lower version only if the cluster was restored to a time without accounts.
    if (this.#copy === before && read.version !== before?.version) this.#copy = undefined;
    return this.#take(read);
  }

  #take(stored: Stored): AccountsCopy {
    if (this.#copy === undefined || stored.version > this.#copy.version) this.#copy = this.#copyOf(stored);
    this.changed();
    return this.#copy;
  }

  /** Only accounts that were never written are missing. Empty bytes are unreadable. */
  #copyOf({ version, bytes }: Stored): AccountsCopy {
    const accounts = version === 0 ? noAccounts : decodeAccounts(bytes);
    return { version, accounts, store: this.#store.ifAccounts(version) };
  }
}

type Stored = Omit<ReadAccounts, "revision">;

/** @throws GrpcError if they are unreadable */
export function accountsOf({ accounts }: AccountsCopy): Accounts {
  if (accounts !== undefined) return accounts;
  throw new GrpcError(
    codes.failedPrecondition,
    "synod: the stored users and roles cannot be read, so all calls are refused: restore a backup, or run synod reset-accounts with a certificate that may administer",
  );
}

/** etcd's "permission denied" would blame the etcd client, whose permissions do not matter here. */
export function explained(failure: unknown): never {
  if (!(failure instanceof NotPermitted)) throwGrpcError(failure);
  const text = "synod: users and roles can be read only with a certificate of the cluster that may administer";
  throw new GrpcError(codes.permissionDenied, text);
}
