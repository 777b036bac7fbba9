/** The place of the accounts in the store. All nodes have the same accounts, and a backup contains them. */
import { NotPermitted } from "@synod/client";
import type { StoreInternals } from "@synod/client/internal";
import { codes, GrpcError } from "../errors.ts";

export type AccountInternals = Pick<StoreInternals, "accounts" | "writeAccounts">;

export interface StoredAccounts {
  /** Undefined if there are none. */
  readonly bytes: Uint8Array | undefined;
  /** Higher for newer accounts. */
  readonly version: number;
}

export interface ReadAccounts extends StoredAccounts {
  /** The revision of the store when they were read. */
  readonly revision: number;
}

export interface AccountStorage {
  /** Whether other clients of the store can read and write the accounts as a key. */
  readonly isInKey: boolean;
  /** A linearizable read. */
  read(): Promise<ReadAccounts>;
  /** Compare-and-swap. Resolves with undefined if the accounts have changed since `seen`. */
  write(seen: StoredAccounts, bytes: Uint8Array): Promise<StoredAccounts | undefined>;
  /** The changes after `seen`, until the signal fires. */
  follow(seen: StoredAccounts, signal: AbortSignal): AsyncIterable<StoredAccounts>;
}

/** The accounts that no key reaches. */
export class InternalAccounts implements AccountStorage {
  readonly isInKey = false;
  readonly #internals: AccountInternals;

  constructor(internals: AccountInternals) {
    this.#internals = internals;
  }

  async read(): Promise<ReadAccounts> {
    const read = await this.#internals.accounts().catch(explained);
    return { ...storedOf(read), revision: read.revision };
  }

  async write(seen: StoredAccounts, bytes: Uint8Array): Promise<StoredAccounts | undefined> {
    const { isWritten, version } = await this.#internals.writeAccounts(seen.version, bytes).catch(explained);
    return isWritten ? { bytes, version } : undefined;
  }

  async *follow(seen: StoredAccounts, signal: AbortSignal): AsyncGenerator<StoredAccounts, void> {
    for (let after = seen.version; !signal.aborted;) {
      const stored = storedOf(await this.#internals.accounts({ after, deadlineMs: Infinity, signal }));
      after = Math.max(after, stored.version);
      yield stored;
    }
  }
}

/** Only accounts that were never written are missing. Empty bytes are unreadable. */
function storedOf({ version, bytes }: { readonly version: number; readonly bytes: Uint8Array }): StoredAccounts {
  return { bytes: version === 0 ? undefined : bytes, version };
}

/** etcd's "permission denied" would blame the etcd client, whose permissions do not matter here. */
function explained(failure: unknown): never {
  if (!(failure instanceof NotPermitted)) throw failure;
  const text = "synod: users and roles can be read only with a certificate of the cluster that may administer";
  throw new GrpcError(codes.permissionDenied, text);
}
