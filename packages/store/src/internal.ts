/** Names that only Synod's own packages use. They may change in any release. */
export * from "./index.ts";
export * from "./format/administration.ts";
export { encodePagedTransaction, readPagedReply, type LeftOut, type PagedReply } from "./format/paged-transactions.ts";
export { encodeUpgrade } from "./legacy/earlier-store.ts";
export { behindAll } from "./memory/key-value-state.ts";
export { maxQuotaBytes, minQuotaBytes, quotaWishOf, type QuotaWish } from "./revisions/quota.ts";
export { storeFormat } from "./store.ts";
export { storeMachine } from "./machine.ts";
export { asCopy } from "./format/data.ts";
export { readEntriesAs, readKeysAs, replyKind } from "./format/key-value.ts";
export { encodeLeaseKeys } from "./format/lease-keys.ts";
export type { EncodedRecords, RecordInReply } from "./format/encoded-records.ts";
export { readEncodedPage, viewRangePage, type PageOf } from "./format/replies.ts";
export { readerOrderOf, SortedRecords, type CompareRecords } from "./format/sorted-records.ts";
export { sharedStart, viewHistory } from "./watches/history.ts";
export { restoredParts } from "./backup.ts";
export type { PageQuery } from "./format/transactions.ts";
export { examinesAll } from "./revisions/ranges.ts";
