/** The reasons why the store refuses an operation. A refused operation has changed nothing. */
import { knownByName } from "@synod/wire/internal";

const reasons = {
  compacted: (revision: number) =>
    `the revision is compacted: the oldest one that can be read is ${revision}; read that or a later one`,
  futureRevision: (revision: number) => `the revision does not exist yet: the store is at revision ${revision}`,
  duplicateKey: () => "a transaction writes one key twice, or puts a key within a range that it deletes",
  noKey: () => "the key does not exist, so its value or lease cannot be kept",
  noLease: () => "the lease does not exist: it has expired, was revoked, or was never granted",
  leaseExists: () => "a lease with this number exists: choose another number, or none",
  noRevisions: () => "the store has no revisions yet: they begin once all nodes run a release that has them",
  noSpace: () =>
    "the store has reached its quota, so it refuses writes that add data: delete keys or data of machines, or raise quotaBytes on all nodes",
  earlierStore: () => "the store is that of an earlier release: it switches once all nodes run this release",
  accountsChanged: () => "the users or roles have changed since the permissions for this call were checked",
  keyOutside: () => "the lease has a key that the user may not write",
} as const;

export type StoreErrorReason = keyof typeof reasons;

/** The position of a reason is its number in replies. So new reasons must be added at the end. */
const numbered: readonly StoreErrorReason[] = [
  "compacted",
  "futureRevision",
  "duplicateKey",
  "noKey",
  "noLease",
  "leaseExists",
  "noRevisions",
  "noSpace",
  "earlierStore",
  "accountsChanged",
  "keyOutside",
];

export class StoreError extends Error {
  static {
    knownByName(this, "StoreError");
  }

  override readonly name = "StoreError";
  readonly reason: StoreErrorReason;
  /**
   * For `compacted`, the oldest revision that can be read. For `futureRevision`, the present revision of the store.
   * Otherwise 0.
   */
  readonly revision: number;

  /** @param why further details */
  constructor(reason: StoreErrorReason, revision = 0, why?: string) {
    super(reasons[reason](revision) + (why === undefined ? "" : `; ${why}`));
    this.reason = reason;
    this.revision = revision;
  }

  /** The number of the reason. */
  get code(): number {
    return numbered.indexOf(this.reason);
  }

  /** Undefined for an unknown code. */
  static ofCode(code: number, revision: number): StoreError | undefined {
    const reason = numbered[code];
    return reason && new StoreError(reason, revision);
  }
}
