/** Names that only Synod's own packages use. They may change in any release. */
export { electionTimeouts, endlessWithProgress, stalledSyncMs } from "./limits.ts";
export type * from "./peers/messages.ts";
export { PeerRole, type PeerRules } from "./peers/peer-role.ts";
export { startOf, type KeptNode } from "./peers/start-rules.ts";
export { SurvivingLog, survivingValue } from "./multi/survivors.ts";
export { Pipeline } from "./pipeline.ts";
