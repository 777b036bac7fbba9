/**
 * Scenarios with the real roles, their traces, and the traces as diagrams.
 */
export type { Cast } from "./actor.ts";
export { PatchedRole, type NewPatch } from "./patched-role.ts";
export { chapters, film, quorumsAt, watch, verdictAt, writeLink, readLink } from "./play/index.ts";
export type { Chapter, Film, Play, Quorums, Seen, QuorumSizes, Fate, Blow, WatchedStage } from "./play/index.ts";
export type { Spectator, Verdict, Linked } from "./play/index.ts";
export { scenarios } from "./scenarios/index.ts";
export { quickDigest } from "./simulated/digest.ts";
export { Disk } from "./simulated/disk.ts";
export { seededRandom } from "./simulated/random.ts";
export { Schedule } from "./simulated/schedule.ts";
export { KeyRing, type SignerOptions } from "./simulated/signatures.ts";
export { Stage, type StagedProtocol, type StageTimes, type Delay, type Sent } from "./stage.ts";
export { drawSequence, type DrawOptions } from "./trace/draw.ts";
export type { TracedMessage, Note, Outcome, Trace, Scenario } from "./trace/trace.ts";
