import type { StoredAccounts } from "./format/administration.ts";
import type { Imported } from "./revisions/imports.ts";
import type { Revisions } from "./revisions/revisions.ts";

/** Everything that a store with revisions replicates. */
export interface Contents {
  readonly revisions: Revisions;
  /** False for the store of an earlier release, which has neither accounts nor imports. */
  readonly isCurrent: boolean;
  accounts: StoredAccounts;
  imported: Imported | undefined;
}

export function newContents(revisions: Revisions, isCurrent: boolean): Contents {
  if (!isCurrent) revisions.quota.set({ quotaBytes: Infinity, isQuotaSet: true });
  return { revisions, isCurrent, accounts: { version: 0, bytes: new Uint8Array(0) }, imported: undefined };
}
