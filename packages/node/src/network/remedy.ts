/** Tells operators what to do about a node that has lost its promises. */
import type { NodeNetwork } from "./settings.ts";

export type RemedySettings = Pick<NodeNetwork, "rejoins" | "isFixed" | "isPeer"> & Partial<Pick<NodeNetwork, "access">>;

export function remedyFor(node: number, { rejoins, isFixed = false, isPeer, access }: RemedySettings): string {
  if (access?.witnesses?.includes(node) === true)
    return "a witness cannot be replaced: stop all nodes, and run synod recover";
  if (isPeer === true) return "its peer replaces it by a new node, as soon as a majority of the members runs";
  if (rejoins) {
    return "remove its data folder and start it with --joining true: it joins again, and gets the state from the others";
  }
  if (!isFixed) return "replace it by a new node with a new number: synod members replace";
  return "a node of this protocol cannot be replaced: write a backup with synod snapshot, and start a new cluster from it";
}
