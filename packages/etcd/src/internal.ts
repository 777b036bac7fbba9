/** Names that only Synod's own packages use. They may change in any release. */
export { resetAccounts, type ResetOptions } from "./auth/reset-accounts.ts";
export { followEtcd, type Followed, type FollowOptions, type FollowProgress } from "./copy/follow-etcd.ts";
export { ImportRefused } from "./copy/import-refused.ts";
