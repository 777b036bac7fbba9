/** Reads the state of a peer from a file or from the network, where it may be anything. */
import type { Founder, NodeView, PeerRecord, PeerState } from "@synod/protocol/internal";
import { createHash } from "node:crypto";

/** What a peer answers. */
export interface PeerAnswer extends PeerState {
  /** Identifies one run of its process. */
  readonly instance: string;
  /** The address at which others reach it. */
  readonly address: string;
}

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
const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) >= 0;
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

function viewOf(said: unknown): NodeView | undefined {
  const { membership, members, highest, met, lacksLeader } = Object(said);
  const isValid = isCount(membership) && isCount(highest) && isListOf(members, isCount) && isListOf(met, isCount);
  return isValid ? { membership, members, highest, met, lacksLeader: lacksLeader === true } : undefined;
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

/** Whether the cluster with these founders has taken the place of another one, by a recovery. */
export function replaces(founders: readonly Founder[], others: readonly Founder[]): boolean {
  const [own, other] = [lineageOf(founders), lineageOf(others)];
  if (own.cluster !== other.cluster) return false;
  if (own.generation !== other.generation) return own.generation > other.generation;
  // Copies of a recovered folder may get the same generation. Only one may stay, and one that has not begun has no name.
  return (founders[0]?.name ?? "") > (others[0]?.name ?? "");
}

/** What a recovered folder may replace at its first start. The command that wrote it could not see what happens until then. */
export interface Replaceable {
  /** The latest generation that the command knew. */
  readonly generation: number;
  /** Whether the operator gives up the writes of a cluster that works, as with a restore. */
  readonly evenIfWorking: boolean;
}

export function replaceableOf(said: unknown): Replaceable | undefined {
  const { generation, evenIfWorking } = Object(said);
  return isCount(generation) ? { generation, evenIfWorking: evenIfWorking === true } : undefined;
}

/**
 * Whether a recovered folder that has not begun must give way to the cluster of another peer. Its generation is only the time of the
 * command, so it may be later than that of a cluster with newer writes.
 *
 * @param replaceable undefined if an earlier release wrote the folder
 */
export function givesWay(founder: Founder, replaceable: Replaceable | undefined, other: PeerState): boolean {
  const { founders = [], view } = other;
  const { cluster, generation } = lineageOf(founders);
  if (cluster !== lineageOf([founder]).cluster || founders[0]?.name === "") return false;
  const isWorking = view !== undefined && view.lacksLeader !== true;
  return generation > (replaceable?.generation ?? Infinity) || (isWorking && replaceable?.evenIfWorking !== true);
}

/** Identifies the cluster with these founders: a UUID of version 8 (RFC 9562 §5.8), as the name of every new cluster. */
export function clusterOf(founders: readonly Founder[]): string {
  const hex = createHash("sha256")
    .update(JSON.stringify(founders.map(({ name, token }) => [name, token])))
    .digest("hex");
  return [hex.slice(0, 8), hex.slice(8, 12), `8${hex.slice(13, 16)}`, `8${hex.slice(17, 20)}`, hex.slice(20, 32)].join(
    "-",
  );
}
