/**
 * The first of the announced members lists only itself. If it is wiped while the others are down, it forms a second cluster,
 * and learns of the old one only from its calls.
 */
import { readPlace, type Place } from "@synod/transports/internal/network";
import { clusterOf, type PeerAnswer } from "../data-folder/peer-state.ts";
import type { Asked } from "./questions.ts";

/** Whether the only member of a cluster is missed by another one. A call proves nothing, so the peer at its address must confirm it. */
export async function isMissedAt(
  address: string,
  own: PeerAnswer,
  ask: (places: readonly Place[]) => Promise<readonly Asked[]>,
): Promise<boolean> {
  const place = readPlace(address);
  if (place === undefined || own.view?.members.length !== 1) return false;
  return (await ask([place])).some(({ answer }) => {
    if (typeof answer === "string" || answer.view?.lacksLeader !== false) return false;
    const listsIt = answer.listed.some(({ name, token }) => name === own.name && token === own.token);
    return listsIt && clusterOf(answer.founders ?? []) !== clusterOf(own.founders ?? []);
  });
}

export function whyMissed(address: string): string {
  return (
    `it has formed a cluster of its own, but is a member of the one at ${address}, so it does not serve; ` +
    "to join that cluster, move this member's folder away and restart it; to keep its own, remove the member there, and restart it with --force-new-cluster"
  );
}
