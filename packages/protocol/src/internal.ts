/** Names that only Synod's own packages use. They may change in any release. */
export { electionTimeouts, endlessWithProgress, stalledSyncMs } from "./limits.ts";
export type * from "./peers/messages.ts";
export { PeerRole, worksWithout, type PeerRules } from "./peers/peer-role.ts";
export { SurvivingLog, survivingValue } from "./multi/survivors.ts";
export { Pipeline } from "./pipeline.ts";
