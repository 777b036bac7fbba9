/** The place of the accounts in the store. All nodes have the same accounts, and a backup contains them. */

export interface StoredAccounts {
  /** Undefined if there are none. */
  readonly bytes: Uint8Array | undefined;
  /** Higher for newer accounts at the same place. */
  readonly version: number;
  /** Whether they are under the empty key of an earlier store. */
  readonly isLegacy: boolean;
}

export interface AccountStorage {
  /** A linearizable read. */
  read(): Promise<StoredAccounts>;
  /** Compare-and-swap. Resolves with undefined if the accounts have changed since `seen`. */
  write(seen: StoredAccounts, bytes: Uint8Array): Promise<StoredAccounts | undefined>;
  /** The changes after `seen`, until the signal fires. */
  follow(seen: StoredAccounts, signal: AbortSignal): AsyncIterable<StoredAccounts>;
}
