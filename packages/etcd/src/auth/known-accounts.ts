/** A node's copy of the accounts, which follows their changes. So most calls are checked without reading the store. */
import { codes, etcdError, GrpcError } from "../errors.ts";
import { asked } from "../services/asking.ts";
import type { AccountStorage, ReadAccounts, StoredAccounts } from "./account-storage.ts";
import { decodeAccounts, encodeAccounts } from "./accounts-format.ts";
import { noAccounts, type Accounts } from "./accounts.ts";
import { withSecret } from "./tokens.ts";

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

export class KnownAccounts {
  readonly #storage: AccountStorage;
  readonly #closing = new AbortController();
  /** The newest that this node has read or written. */
  #stored: StoredAccounts | undefined;
  /** Undefined if they are unknown or unreadable. */
  #accounts: Accounts | undefined;
  /** Whether the store has lost the accounts, so that this copy must be written back. */
  #isLost = false;
  #ready: Promise<void> | undefined;
  #isFollowing = false;
  readonly #waiting: WaitingChange[] = [];
  #isWriting = false;

  constructor(storage: AccountStorage) {
    this.#storage = storage;
  }

  close(): void {
    this.#closing.abort();
  }

  /** Whether `accounts` can be used without waiting for `ready`. */
  get isReady(): boolean {
    return this.#isFollowing && this.#accounts !== undefined;
  }

  get isInKey(): boolean {
    return this.#storage.isInKey;
  }

  /** @throws GrpcError if they are unreadable */
  get accounts(): Accounts {
    if (this.#accounts !== undefined) return this.#accounts;
    throw new GrpcError(
      codes.failedPrecondition,
      "synod: the stored users and roles cannot be read, so all calls are refused: restore a backup, or run synod reset-accounts with a certificate that may administer",
    );
  }

  /** Resolves when this node follows the accounts. */
  async ready(): Promise<Accounts> {
    await (this.#ready ??= this.#start());
    // An operator may have just replaced unreadable accounts.
    return this.#accounts ?? this.refresh();
  }

  /** The accounts with all changes that any node has acknowledged. */
  async refresh(): Promise<Accounts> {
    await this.#read();
    return this.accounts;
  }

  /** Like `refresh`, with the revision that the store had at the same moment. */
  async withRevision(): Promise<{ readonly accounts: Accounts; readonly revision: number }> {
    const { bytes, revision } = await this.#read();
    // This node's copy may already be newer. It counts only if the stored accounts are lost or unreadable.
    const read = bytes === undefined && !this.isInKey ? noAccounts : bytes && decodeAccounts(bytes);
    return { accounts: read ?? this.accounts, revision };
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
      const read = await this.#read();
      // The follower may have taken newer accounts meanwhile.
      const seen = this.#stored ?? read;
      const refusals = new Map<WaitingChange, unknown>();
      let changed = this.accounts;
      for (const each of group) {
        try {
          changed = each.change(changed);
        } catch (refusal) {
          refusals.set(each, refusal);
        }
      }
      if (!this.isInKey) changed = withSecret(changed);
      if (changed === this.accounts && !this.#isLost) return refusals;
      const written = await asked(this.#storage.write(seen, encodeAccounts(changed)));
      if (written === undefined) continue;
      this.#take(written);
      return refusals;
    }
    throw etcdError("tooManyRequests");
  }

  async #read(): Promise<ReadAccounts> {
    const stored = await asked(this.#storage.read());
    this.#take(stored);
    return stored;
  }

  async #start(): Promise<void> {
    try {
      const stored = await this.#read();
      this.#isFollowing = true;
      void this.#follow(stored);
    } catch (failure) {
      this.#ready = undefined;
      throw failure;
    }
  }

  async #follow(first: StoredAccounts): Promise<void> {
    try {
      if (this.#isLost) await this.change((same) => same);
      for await (const stored of this.#storage.follow(first, this.#closing.signal)) {
        this.#take(stored);
        if (this.#isLost) await this.change((same) => same);
      }
    } catch {
      // The next caller reads the accounts again, and gets the error if that fails, too.
    }
    this.#isFollowing = false;
    this.#ready = undefined;
  }

  #take(stored: StoredAccounts): void {
    const before = this.#stored;
    if (before !== undefined && stored.version <= before.version) return;
    this.#stored = stored;
    const accounts = stored.bytes && decodeAccounts(stored.bytes);
    // Any client that may write can delete or overwrite the key. That must not turn logins off.
    this.#isLost = accounts === undefined && this.isInKey && this.#accounts?.isEnabled === true;
    if (!this.#isLost) this.#accounts = stored.bytes === undefined ? noAccounts : accounts;
  }
}
