/** The steps from the stores of earlier releases to the current one. Each happens at one slot on all replicas. */
import { RefusalError, utf8 } from "@synod/replica/internal";
import { byteString } from "@synod/wire/internal";
import { newContents, type Contents } from "../contents.ts";
import { absent } from "../memory/key-table.ts";
import { defaultQuotaBytes } from "../revisions/quota.ts";
import { Revisions } from "../revisions/revisions.ts";
import type { Store } from "../store.ts";
import { storeOf } from "./earlier-store.ts";
import { PlainStore } from "../plain-store.ts";

/** The highest slot in which the revisions of an empty store begin at 1. */
const newStoreSlots = 16;

/** Earlier releases kept the accounts of etcd's clients under the empty key, as JSON with this beginning. */
export const accountsKey = new Uint8Array(0);
const accountsStart = '{"isEnabled":';
/** This is no JSON, so an earlier server that still reads the key refuses all calls instead of turning logins off. */
export const movedNotice = "The accounts of etcd's clients are no longer kept under this key.";

/** Gives a store revisions. Existing keys get the first one. @throws RefusalError */
export function withRevisions(store: Store | PlainStore, slot: number | undefined): Store {
  if (!(store instanceof PlainStore)) return store;
  if (slot === undefined) throw new RefusalError("the store has revisions only where all replicas apply in one order");
  // Until now clients saw slots instead of revisions, so revisions begin above them.
  const first = store.state.size === 0 && slot <= newStoreSlots ? 1 : slot;
  return storeOf(newContents(new Revisions(store.state, first), 1));
}

/** Makes a store current. @throws RefusalError */
export function upgraded(store: Store | PlainStore, slot: number | undefined): Store {
  const earlier = withAccounts(store, slot);
  if (earlier.contents.version >= 3) return earlier;
  const contents: Contents = { ...earlier.contents, version: 3 };
  // A server whose `store` was no client has still kept its accounts under the key. Without them, logins would be off.
  if (contents.accounts.version === 0 && looksLikeAccounts(valueOfKey(contents))) {
    contents.revisions.enter(slot);
    moveAccounts(contents);
  }
  return storeOf(contents);
}

/** Makes version 2 of a store. @throws RefusalError */
export function withAccounts(store: Store | PlainStore, slot: number | undefined): Store {
  const earlier = withRevisions(store, slot);
  if (earlier.contents.version >= 2) return earlier;
  const { revisions } = earlier.contents;
  const contents = newContents(revisions, 2);
  revisions.enter(slot);
  moveAccounts(contents);
  revisions.quota.set({ quotaBytes: defaultQuotaBytes, isQuotaSet: false }, 2 * revisions.sizeBytes);
  return storeOf(contents);
}

/** Any value counts as the accounts, because a value that cannot be read may have replaced them. */
function moveAccounts(contents: Contents): void {
  const { revisions } = contents;
  const found = revisions.state.find(accountsKey, 0, 0);
  if (found === absent) return;
  const bytes = revisions.state.entries.value(found);
  contents.accounts = { version: 1, bytes };
  if (!looksLikeAccounts(bytes)) return;
  const notice = utf8(movedNotice);
  revisions.put(found, accountsKey, 0, 0, notice, 0, notice.length);
  revisions.commit();
}

function valueOfKey({ revisions: { state } }: Contents): Uint8Array {
  const found = state.find(accountsKey, 0, 0);
  return found === absent ? new Uint8Array(0) : state.entries.value(found);
}

function looksLikeAccounts(value: Uint8Array): boolean {
  return byteString(value.subarray(0, accountsStart.length)) === accountsStart;
}
