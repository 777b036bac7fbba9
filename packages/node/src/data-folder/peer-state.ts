/** Reads the state of a peer from a file or from the network, where it may be anything. */
import type { OfCluster } from "@synod/node-state/internal";
import type { Founder, Majority, NodeView, PeerRecord, PeerState } from "@synod/protocol/internal";
import { createHash } from "node:crypto";

/** What a peer answers. */
export interface PeerAnswer extends PeerState {
  /** Identifies one run of its process. */
  readonly instance: string;
  /** The address at which others reach it. */
  readonly address: string;
}

/** What a peer with a node tells about itself when it asks. */
export type Caller = Pick<PeerAnswer, "address" | "founders" | "view">;

/** Undefined for text that is no JSON. */
export function readJson(text: string | undefined): unknown {
  try {
    return JSON.parse(text ?? "");
  } catch (failure) {
    if (!(failure instanceof SyntaxError)) throw failure;
    return undefined;
  }
}

export const isText = (value: unknown): value is string => typeof value === "string";
export const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) >= 0;
export const isListOf = <Item>(value: unknown, is: (item: unknown) => item is Item): value is Item[] =>
  Array.isArray(value) && value.every(is);
function isFounder(value: unknown): value is Founder {
  const { name, token, recovered } = Object(value);
  const { cluster, generation } = Object(recovered);
  return isText(name) && isText(token) && (recovered === undefined || (isText(cluster) && isCount(generation)));
}

export function recordOf(said: unknown): PeerRecord | undefined {
  // In the files and answers of an earlier release, `isSetAside` is named `isReplaced`.
  const { token, founders, node, hasOldData, isReplaced, isSetAside = isReplaced } = Object(said);
  if (!isText(token)) return undefined;
  if (founders === undefined && node === undefined)
    return { token, hasOldData: hasOldData === true, ...(isSetAside === true && { isSetAside }) };
  return isListOf(founders, isFounder) && isCount(node) ? { token, founders, node } : undefined;
}

export function majorityOf(said: unknown): Majority | undefined {
  return (["none", "new", "working", "interrupted"] as const).find((each) => each === said);
}

function viewOf(said: unknown): NodeView | undefined {
  const { membership, members, highest, met, lacksLeader, majority: told } = Object(said);
  const isValid = isCount(membership) && isCount(highest) && isListOf(members, isCount) && isListOf(met, isCount);
  const majority = majorityOf(told) ?? (lacksLeader === true ? "none" : "working");
  return isValid ? { membership, members, highest, met, lacksLeader: lacksLeader === true, majority } : undefined;
}

export function callerOf(said: unknown): Caller | undefined {
  const { address, founders, view } = Object(said);
  return isText(address) && isListOf(founders, isFounder) ? { address, founders, view: viewOf(view) } : undefined;
}

export function answerOf(said: unknown): PeerAnswer | undefined {
  const record = recordOf(said);
  const { name, instance, address, size, listed, proposal, view } = Object(said);
  if (record === undefined || !isText(name) || !isText(instance) || !isText(address) || !isListOf(listed, isFounder))
    return undefined;
  return {
    ...{ ...record, name, instance, address, listed, view: viewOf(view) },
    size: isCount(size) ? size : undefined,
    proposal: isListOf(proposal, isFounder) ? proposal : undefined,
  };
}

/** The name under which nodes and clients know the cluster, and its generation. A recovery keeps the name. */
export function lineageOf(founders: readonly Founder[]): NonNullable<Founder["recovered"]> {
  return founders[0]?.recovered ?? { cluster: clusterOf(founders), generation: 0 };
}

/**
 * Identifies the cluster with these founders: a UUID of version 8 (RFC 9562 §5.8), as the name of every new cluster.
 * It covers the tokens of their folders, so a cluster that is formed again is another one.
 */
export function clusterOf(founders: readonly Founder[]): string {
  const hex = createHash("sha256")
    .update(JSON.stringify(founders.map(({ name, token }) => [name, token])))
    .digest("hex");
  return [hex.slice(0, 8), hex.slice(8, 12), `8${hex.slice(13, 16)}`, `8${hex.slice(17, 20)}`, hex.slice(20, 32)].join(
    "-",
  );
}

/** What the server for clients of etcd needs of the peer that runs its node. */
export interface PeerOfNode {
  readonly name: string;
  readonly founders: readonly Founder[];
  /** Its id among the announced members, and what their machine needs; undefined if members are not announced. */
  readonly announced: (Required<OfCluster> & { readonly id: number }) | undefined;
  /** Stores the addresses of the announced members after a change, and asks the other peers to do so. */
  readonly storeAddresses: () => Promise<void>;
}
