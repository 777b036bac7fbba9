/**
 * Which cluster continues when a peer meets another generation of its own: the earlier one if it has a working majority, and otherwise
 * the later one. A generation is only the time of a command, which may have been a rehearsal or a mistake.
 */
import type { Founder, PeerState } from "@synod/protocol/internal";
import { clusterOf, lineageOf, type Caller } from "../data-folder/peer-state.ts";

/** Whether the cluster with these founders comes from a recovery after the other one. */
export function isLater(founders: readonly Founder[] = [], others: readonly Founder[] = []): boolean {
  const own = lineageOf(founders);
  const other = lineageOf(others);
  if (own.cluster !== other.cluster) return false;
  if (own.generation !== other.generation) return own.generation > other.generation;
  // Copies of a recovered folder may get the same generation. Only one may stay, and one that has not begun has no name.
  return (founders[0]?.name ?? "") > (others[0]?.name ?? "");
}

/** Whether a peer must set its data aside. A later cluster that does not list it has not taken the place of its own. */
export function isReplaced(own: PeerState, answers: readonly PeerState[]): boolean {
  const cluster = clusterOf(own.founders ?? []);
  const ofCluster = [own, ...answers].filter((each) => clusterOf(each.founders ?? []) === cluster);
  if (ofCluster.some((each) => works(each) || mayReturn(each))) return false;
  return runningLater(own.founders, answers).some(({ listed }) =>
    listed.some(({ name, token }) => name === own.name && token === own.token),
  );
}

export function runningLater(founders: readonly Founder[] | undefined, answers: readonly PeerState[]) {
  return answers.filter((each) => each.view !== undefined && isLater(each.founders, founders));
}

/** A peer of an earlier generation that works. While it does, the only member of the cluster with these founders must not serve. */
export function workingEarlier(founders: readonly Founder[], peers: readonly Caller[]): Caller | undefined {
  return peers.find((each) => works(each) && isLater(founders, each.founders));
}

/**
 * Whether a recovered folder that has not begun must give way to the cluster of another peer. It has no writes of its own, so any majority
 * counts, and so does another recovery that its command did not know.
 *
 * @param known the latest generation that the command knew; undefined if an earlier release wrote the folder
 */
export function givesWay(founder: Founder, known: number | undefined, { founders = [], view }: PeerState): boolean {
  const { cluster, generation } = lineageOf(founders);
  if (cluster !== lineageOf([founder]).cluster || founders[0]?.name === "") return false;
  return generation > (known ?? Infinity) || view?.majority === "new" || view?.majority === "working";
}

export function mayReturn({ view }: PeerState): boolean {
  return view?.majority === "interrupted";
}

function works({ view }: Pick<PeerState, "view">): boolean {
  return view?.majority === "working";
}
