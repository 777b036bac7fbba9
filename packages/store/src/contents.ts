import type { StoredAccounts } from "./format/administration.ts";
import type { Imported } from "./revisions/imports.ts";
import type { Revisions } from "./revisions/revisions.ts";

/** Version 2 has added accounts, the quota and imports; version 3 locks and deadlines. Earlier ones only replay logs. */
export type StoreVersion = 1 | 2 | 3;
export const storeVersion = 3;

/** Everything that a store with revisions replicates. */
export interface Contents {
  readonly revisions: Revisions;
  readonly version: StoreVersion;
  accounts: StoredAccounts;
  imported: Imported | undefined;
  /** The last slot with the leader's time. */
  timedSlot: number;
}

export function newContents(revisions: Revisions, version: StoreVersion): Contents {
  if (version === 1) revisions.quota.set({ quotaBytes: Infinity, isQuotaSet: true });
  return { revisions, version, accounts: { version: 0, bytes: new Uint8Array(0) }, imported: undefined, timedSlot: 0 };
}
