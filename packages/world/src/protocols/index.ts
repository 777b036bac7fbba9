/** The simulations of all protocols. Each consists of parts that can be replaced one by one. */
export { newBasicProtocol, type BasicProtocol, type BasicParts } from "./basic/basic.ts";
export { newByzantineProtocol, type ByzantineProtocol, type ByzantineParts } from "./byzantine/byzantine.ts";
export { newCheapProtocol, type CheapProtocol, type CheapParts } from "./cheap/cheap.ts";
export { newPaxosCommitProtocol, type PaxosCommitParts } from "./commit/paxos-commit.ts";
export { newPrimaryBackupProtocol, type PrimaryBackupParts } from "./commit/primary-backup.ts";
export { newThreePhaseProtocol } from "./commit/three-phase.ts";
export { newTwoPhaseProtocol, type TwoPhaseParts } from "./commit/two-phase.ts";
export { newDerechoProtocol, type DerechoProtocol, type DerechoParts } from "./derecho/derecho.ts";
export { newFastByzantineProtocol } from "./fast-byzantine/fast-byzantine.ts";
export type { FastByzantineProtocol, FastByzantineParts } from "./fast-byzantine/fast-byzantine.ts";
export { newFastProtocol, type FastProtocol, type FastParts } from "./fast/fast.ts";
export { newGeneralizedProtocol, type GeneralizedProtocol, type GeneralizedParts } from "./generalized/generalized.ts";
export { NodeServer } from "./multi/node-server.ts";
export { newMultiProtocol } from "./multi/multi.ts";
export type { MultiParts, MultiProtocol } from "./multi/multi.ts";
