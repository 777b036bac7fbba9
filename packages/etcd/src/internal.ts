/** The public names, and those that only Synod's own packages use, which may change in any release. */
export * from "./index.ts";
export { storedAccounts } from "./copy/export-to-etcd.ts";
export { resetAccounts, type ResetOptions } from "./auth/reset-accounts.ts";
export { followEtcd, type Followed, type FollowOptions, type FollowProgress } from "./copy/follow-etcd.ts";
export { awaitNewestWrites, importSnapshot, temporarySnapshot } from "./copy/import-from-etcd.ts";
export { ImportRefused } from "./copy/import-refused.ts";
export { etcdError, GrpcError } from "./errors.ts";
export { EtcdUnreachable, isTemporary } from "./remote/connection.ts";
export { withMajorityFirst } from "./remote/majority-first.ts";
export type { CallCounts, MethodCounts } from "./server/call-counts.ts";
export { requestBytesLimit } from "./services/kv.ts";
export { etcdVersion } from "./services/maintenance.ts";
export type { MemberState } from "./services/member-state.ts";
export { NoBoltFile } from "./snapshot/bolt-reader.ts";
export { exportSnapshot } from "./snapshot/take-snapshot.ts";
export { ReplicaStore } from "./replica-store.ts";
export { Store } from "./store.ts";
