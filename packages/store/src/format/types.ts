/** The arguments and results of the store's calls: ranges of keys, transactions, leases. */

/** A key, or a range of keys in the order of their bytes. */
export interface KeyRange {
  readonly key: Uint8Array;
  /**
   * The first key after the range. If it is missing, the range contains only `key`. If it is one zero byte, the range
   * contains all keys from `key` on.
   */
  readonly end?: Uint8Array | undefined;
}

/** A key with its value at some revision. */
export interface KeyRecord {
  readonly key: Uint8Array<ArrayBuffer>;
  readonly value: Uint8Array<ArrayBuffer>;
  /** The revision in which the key was created. A deleted key that is written again counts as created again. */
  readonly createRevision: number;
  /** The revision in which the value was written. */
  readonly modRevision: number;
  /** The number of writes since the key was created, including the first. */
  readonly version: number;
  /** The lease of the key, or an id that stands for its deadline; 0n for none. The key is deleted when the lease ends. */
  readonly lease: bigint;
}

export type OrderBy = "key" | "version" | "createRevision" | "modRevision" | "value";

export interface RangeRequest extends KeyRange {
  /** The revision to read, which must not be compacted; by default, the present one. */
  readonly revision?: number | undefined;
  /** The largest number of records; by default, or if it is 0, there is no limit. */
  readonly limit?: number | undefined;
  /** Leaves the values out. */
  readonly keysOnly?: boolean | undefined;
  /** Returns only the number of keys. */
  readonly countOnly?: boolean | undefined;
  /** The order of the records; by default, ascending keys. Equal records are sorted by key. */
  readonly order?: { readonly by: OrderBy; readonly descending?: boolean | undefined } | undefined;
  readonly minModRevision?: number | undefined;
  readonly maxModRevision?: number | undefined;
  readonly minCreateRevision?: number | undefined;
  readonly maxCreateRevision?: number | undefined;
}

export interface RangeReply {
  /** The present revision of the store, even if an earlier one was read. */
  readonly revision: number;
  readonly records: readonly KeyRecord[];
  /** Whether there are more records than the limit allows. */
  readonly more: boolean;
  /** The number of keys in the range, regardless of the limit and the requested revisions. */
  readonly count: number;
}

export type ComparisonTarget =
  | "value"
  | "version"
  | "createRevision"
  | "modRevision"
  | "lease"
  | "lock"
  | "signedLease";

/**
 * A comparison must be true for every key of the range. For a missing key, all revisions, the version and the lease are
 * 0, and a comparison of its value is always false. The target `lock` is equal if a holder of the lock named `key` has this token.
 * The target `signedLease` orders the ids as etcd does: those from 2⁶³ on come before 0.
 */
export type Comparison = KeyRange & {
  readonly target: ComparisonTarget;
  readonly is: "equal" | "notEqual" | "greater" | "less";
  /** Bytes for the target `value`, a number for all others. */
  readonly operand: Uint8Array | number | bigint;
};

export interface PutOperation {
  readonly kind: "put";
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** The lease of the key; 0n or undefined for none. The key is deleted when the lease ends. */
  readonly lease?: bigint | undefined;
  /** Gives the key a deadline this many milliseconds from now, in place of a lease. */
  readonly ttlMs?: number | undefined;
  /** Whether to return the previous record. */
  readonly previous?: boolean | undefined;
  /** Keeps the present value and ignores `value`. The key must exist. */
  readonly keepValue?: boolean | undefined;
  /** Keeps the present lease or deadline of the key. The key must exist. */
  readonly keepLease?: boolean | undefined;
}

export type DeleteOperation = KeyRange & {
  readonly kind: "delete";
  /** Whether to return the previous records. */
  readonly previous?: boolean | undefined;
};

export type Operation =
  | PutOperation
  | DeleteOperation
  | (RangeRequest & { readonly kind: "range" })
  | { readonly kind: "transaction"; readonly transaction: Transaction };

/**
 * Runs the operations of `success` if all comparisons are true, otherwise those of `failure`. All changes get the same
 * revision.
 */
export interface Transaction {
  readonly compare: readonly Comparison[];
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
}

export type OperationReply =
  | { readonly kind: "put"; readonly previous: KeyRecord | undefined }
  | { readonly kind: "delete"; readonly deleted: number; readonly previous: readonly KeyRecord[] }
  | ({ readonly kind: "range" } & RangeReply)
  | ({ readonly kind: "transaction" } & TransactionReply);

export interface TransactionReply {
  /** The revision of the store after the transaction. */
  readonly revision: number;
  readonly succeeded: boolean;
  /** One reply for each operation that ran. */
  readonly replies: readonly OperationReply[];
}

/** A key was written or deleted. */
export interface KeyChange {
  readonly kind: "put" | "delete";
  /** The written record. For a deletion, it contains only the key and the revision of the deletion. */
  readonly record: KeyRecord;
  /** The previous record, if it was requested and exists. */
  readonly previous?: KeyRecord | undefined;
}

/** The changes of one revision, all together and in the order in which they were made. */
export interface RevisionChanges {
  readonly revision: number;
  /** An empty list means that all changes up to this revision were returned. */
  readonly changes: readonly KeyChange[];
}

/** How many earlier changes are kept, unless they are compacted before. */
export interface Retention {
  readonly changes: number;
  readonly sizeBytes: number;
  /** Older changes are forgotten. 0 or undefined for no limit of age. */
  readonly seconds?: number;
}

export interface LeaseRecord {
  readonly id: bigint;
  /** The time after which the lease ends if it is not renewed. */
  readonly ttlSeconds: number;
  /**
   * The remaining time if the lease is not renewed, as the answering replica has measured it. The lease may last
   * longer. It can end earlier only if another replica than the leader's has answered, or if the leader changes.
   */
  readonly remainingSeconds: number;
  /** Its keys in the order of their bytes, if they were requested. */
  readonly keys: readonly Uint8Array<ArrayBuffer>[];
  /** The revision of the store when it answered. The store of an earlier release does not tell it. */
  readonly revision?: number;
}
