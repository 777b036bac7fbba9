/**
 * Which member a slot belongs to. The members of a view send in turns, in the order of the view, so each message has
 * its place in the common order before any agreement (`derecho_sst.hpp`: `seq_num`).
 */
import type { Slot } from "../log-messages.ts";
import type { Place, View } from "./messages.ts";

/** The place of a node in the order of a view, from 0; -1 when it is not a member. */
export function rankOf({ members }: Pick<View, "members">, node: number): number {
  return members.findIndex((member) => member.node === node);
}

/** The rank of the member that sends in a slot of its view. */
export function senderOf({ after, members }: View, slot: Slot): number {
  return (slot - after - 1) % members.length;
}

/** The first slot above `above` in which the member with this rank sends. */
export function nextTurn(view: View, rank: number, above: Slot): Slot {
  const first = view.after + 1 + rank;
  const rounds = Math.max(0, Math.ceil((above + 1 - first) / view.members.length));
  return first + rounds * view.members.length;
}

/** The number of members in a majority of a view. */
export function majorityOf({ members }: Pick<View, "members">): number {
  return Math.floor(members.length / 2) + 1;
}

export function isPlace(place: Place, other: Place | undefined): boolean {
  return place.node === other?.node && place.life === other.life;
}
