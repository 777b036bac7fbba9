/** The rules for peers. They read the true lists, folders and logs, and share no code with the role. */
import type { Founder, PeerRecord } from "@synod/protocol/internal";
import type { Report } from "../base/violation.ts";
import { clusterIn, clusterOf, keptDisk, type Answer, type Machine } from "./machine.ts";
import { hasMajority, type ModelLog } from "./model-log.ts";

/**
 * A new cluster begins. The founder cannot know what has happened to a peer since it answered as a new one: a copy may have been
 * put back, or it may have got a list without the founder, and have begun a cluster with that list.
 */
export function checkFounding(
  founder: Machine,
  listed: readonly Machine[],
  founders: readonly Founder[],
  report: Report,
): void {
  const cluster = clusterOf(founders);
  const hasLeft = ({ token, founders: own }: PeerRecord): boolean =>
    founders.some((each) => each.token === token) && own?.every(({ name }) => name !== founder.name) === true;
  const survivor = listed.find(
    ({ folder }) => !folder.isCopy && !hasLeft(folder.record) && (clusterIn(folder) ?? cluster) !== cluster,
  );
  if (survivor === undefined) return;
  report("one-cluster", `${founder.name} founds a second cluster, although ${survivor.name} has data of the first`);
}

/** A node gets a disk. A founder may begin again only if no node in its list can have relied on its earlier disk. */
export function checkNewDisk(
  log: ModelLog,
  { name, list }: Machine,
  node: number,
  isFounder: boolean,
  report: Report,
): void {
  const owner = log.owners[node];
  const isKnown = log.witnesses[node]?.some((witness) => list.includes(witness)) === true;
  if (owner === undefined || (isFounder && owner === name && !isKnown)) return;
  report("node-numbers", `${name} starts node ${node} with an empty disk, but ${owner} has run it with another disk`);
}

/** A peer asks to remove a member. That needs a newer node of the same name, or lists that mostly lack the member. */
export function checkRemoval(
  log: ModelLog,
  own: Answer,
  answers: readonly Answer[],
  node: number,
  report: Report,
): void {
  const { members } = log.members;
  const name = log.owners[node];
  if (name === undefined || !members.includes(node)) return;
  if ([...members, own.node ?? 0].some((other) => other > node && log.owners[other] === name)) return;
  const others = answers.filter((each) => each.node !== node && members.includes(each.node ?? 0));
  const listing = others.filter(({ trueList }) => trueList.includes(name));
  if (!own.trueList.includes(name) && 2 * listing.length < others.length) return;
  const who = [
    ...new Set([own, ...listing].filter(({ trueList }) => trueList.includes(name)).map((each) => each.name)),
  ];
  const why = who.length === 0 ? "no other member has answered" : `it is in the list of ${who.join(" and ")}`;
  report("removals", `${own.name} asks to remove node ${node} of ${name}, although ${why}`);
}

type Logs = Readonly<Record<string, ModelLog>>;

/** Whether peers with one list must become the members: none has data, or they have most disks of one cluster. */
export function isProgressDue(listed: readonly Machine[], logs: Logs): boolean {
  const [cluster, another] = new Set(listed.flatMap(({ folder }) => clusterIn(folder) ?? []));
  if (cluster === undefined) return true;
  const members = logs[cluster]?.members;
  const kept = listed.map((machine) => keptDisk(machine)?.node);
  return another === undefined && members !== undefined && hasMajority(members, kept);
}

/** Why these peers do not run exactly the members of one cluster; undefined if they do. */
export function unsettled(listed: readonly Machine[], logs: Logs): string | undefined {
  const cluster = listed.map((machine) => keptDisk(machine)?.cluster).find((each) => each !== undefined);
  const members = logs[cluster ?? ""]?.members.members ?? [];
  const outside = listed.find((machine) => {
    const disk = keptDisk(machine);
    return machine.process?.node !== "running" || !disk || disk.cluster !== cluster || !members.includes(disk.node);
  });
  if (outside !== undefined) return `${outside.name} is listed, but no member`;
  return members.length === listed.length ? undefined : `${listed.length} peers have ${members.length} members`;
}
