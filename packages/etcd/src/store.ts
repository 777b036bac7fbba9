/** The methods of the key-value client that the services use. */
import type { KeyValueClient } from "@synod/client";

export type {
  CallOptions,
  ChangesOptions,
  Comparison,
  KeyChange,
  KeyRange,
  KeyRecord,
  LeaseRecord,
  Operation,
  OperationReply,
  OrderBy,
  RangeReply,
  RangeRequest,
  RevisionChanges,
  Transaction,
  TransactionReply,
} from "@synod/client";
export type { StoreInternals, StoreStatus } from "@synod/client/internal";

export type EtcdStore = Pick<
  KeyValueClient,
  "range" | "transact" | "compact" | "grantLease" | "revokeLease" | "renewLease" | "lease" | "leases" | "changes"
>;
