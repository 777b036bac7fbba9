/**
 * The checkers: the rules of consensus, replicas and transactions, in the terms of the papers. Each protocol explains
 * its messages and log entries to them.
 */
export { AskedValues, AskedRequests } from "./asked.ts";
export { classicBallots, type BallotRules } from "./ballot-rules.ts";
export { ConsensusChecker, type PromiseReport, type RecoveredLog, type Values } from "./consensus.ts";
export { DeliveryChecker } from "./delivery.ts";
export { HistoriesChecker, type RecoveredHistories, type HistoriesCheckerOptions } from "./histories.ts";
export { HonestChecker } from "./honest.ts";
export { LearnedLogsChecker } from "./learned-logs.ts";
export { LockChecker, type HeldLock } from "./locks.ts";
export { OnceChecker } from "./once.ts";
export { ReplicasChecker } from "./replicas.ts";
export { SlotVotesChecker, type SlotVotesOptions } from "./slot-votes.ts";
export { SnapshotsChecker } from "./snapshots.ts";
export { TransactionsChecker } from "./transactions.ts";
export { WatchChecker, type ToldChange } from "./watches.ts";
export type { WrittenKeys } from "./written-keys.ts";
