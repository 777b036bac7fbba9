/** The methods of the key-value client that the services use. */
import type { Changes, ChangesOptions, KeyValueClient, QueryOptions, RangeQuery, RangeReply } from "@synod/client";
import type { Transaction, TransactionReply, WriteOptions } from "@synod/client";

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

/** Its ranges and transactions have only their complete form, with bytes, for which the services check permissions. */
export interface EtcdStore extends Pick<
  KeyValueClient,
  "compact" | "grantLease" | "revokeLease" | "renewLease" | "lease" | "leases"
> {
  range(request: RangeQuery, options?: QueryOptions): Promise<RangeReply>;
  transact(transaction: Transaction, options?: WriteOptions): Promise<TransactionReply>;
  changes(options: ChangesOptions): Changes;
}
