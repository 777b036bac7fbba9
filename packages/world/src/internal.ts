/** Names that only Synod's own packages use. They may change in any release. */
export type { Command, Comparison, Keys, Operation, Range, Transaction } from "./check/model/commands.ts";
export {
  allSteps,
  contains,
  StoreModel,
  type Change,
  type Outcome,
  type Reply,
  type Version,
} from "./check/model/store-model.ts";
export { nameOf as nameOfPeer, type Answer } from "./peers/machine.ts";
export { PeerWorld, type PeerParts } from "./peers/peer-world.ts";
export { newPeersSimulation } from "./peers/simulation.ts";
