/**
 * Whether a peer may start the node in its folder. Nodes notice an old copy of a folder when they meet. But a node that is the only
 * member by its folder needs no other one, and would serve old data at once. So its peer asks the list first.
 */
import { isFormer } from "../reconfiguration/memberships.ts";
import type { Founder, PeerState } from "./messages.ts";
import { isSameCluster, namesOf } from "./peer-role.ts";

/** What a folder says about its node. */
export interface KeptNode {
  readonly founders: readonly Founder[];
  readonly node: number;
  /** The other nodes with which it has ever been connected. */
  readonly met: readonly number[];
  /** Whether it was the only member when it last ran. */
  readonly isAlone: boolean;
}

export type Start = { readonly kind: "start" } | { readonly kind: "wait" | "lose"; readonly reason: string };

/**
 * @param others the answers of the listed peers, without this one
 * @param size the number of peers that the list asks for
 */
export function startOf(kept: KeptNode, others: readonly PeerState[], size: number): Start {
  const { founders, node, met, isAlone } = kept;
  const running = others.flatMap(({ view, node: number = 0, ...peer }) =>
    view !== undefined && isSameCluster(peer.founders, founders) ? [{ ...view, node: number, name: peer.name }] : [],
  );
  if (running.some((each) => each.lacksLeader === false && isFormer(each, node)))
    return { kind: "lose", reason: "it is not a member any more" };
  if (!isAlone) return { kind: "start" };
  // The higher node calls, so the lower one records their meeting first.
  const later = running.find((each) => each.node > node && each.met.includes(node) && !met.includes(each.node));
  if (later !== undefined)
    return { kind: "lose", reason: `its folder is an old copy, from before ${later.name} joined the cluster` };
  if (size === 1 || running.some((each) => met.includes(each.node))) return { kind: "start" };

  const alone = "by its folder it is the only member";
  const strangers = others.filter((each) => each.founders !== undefined && !isSameCluster(each.founders, founders));
  if (strangers.length > 0) {
    const reason = `${alone}, but another cluster has its data on ${namesOf(strangers)}; correct --peers, or stop the peers whose data you do not want, and empty their folders`;
    return { kind: "wait", reason };
  }
  // Peers that have just begun to join can have met only each other.
  const joining = running.filter(
    (each) => each.lacksLeader === true && each.met.every((one) => running.some((other) => other.node === one)),
  );
  const empty = others.filter((each) => each.founders === undefined && (each.hasOldData !== true || each.isSetAside));
  const agree = joining.length + empty.length;
  if (agree === others.length && 2 * (1 + agree) > size) return { kind: "start" };
  const reason =
    `${alone}, but it lists ${size} peers, so the folder may be an old copy; start the other peers, and if they have the newer data, empty this folder; ` +
    "if this peer is meant to be the only member, start it with only itself in --peers, and with --size 1";
  return { kind: "wait", reason };
}
