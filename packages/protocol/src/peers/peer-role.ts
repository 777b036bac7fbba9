/**
 * The rules by which peers form a cluster and repair it. They never decide what is chosen: a peer that may have forgotten a
 * promise gets a new number (*Paxos Made Live* §5.1 lets such a node catch up before it votes), and every change of members
 * goes through the log.
 */
import { isFormer } from "../reconfiguration/memberships.ts";
import type { Founder, NodeView, PeerIdentity, PeerState, PeerStep, Round } from "./messages.ts";

export interface PeerRules {
  /** False for a peer that may only join a cluster that exists. */
  readonly mayFound: boolean;
  /** Whether an administrator announces and withdraws the members. The lists then never change them. */
  readonly isAnnounced?: boolean;
}

/** A removed node may be needed until its removal is in force, which takes a moment. */
const leavingMs = 5000;

const notListed = "it joins when most members have it in their list of peers";
const rest: PeerStep = { kind: "rest" };
const wait = (reason: string): PeerStep => ({ kind: "wait", reason });

/** A cluster, as the running nodes in a round show it. */
interface Seen {
  readonly founders: readonly Founder[];
  /** The newest view. */
  readonly view: NodeView;
  /** Whether some node knows a leader. Otherwise the view may lack members. */
  readonly isCurrent: boolean;
  /** The peers whose nodes run, and those among them that are members. */
  readonly running: readonly PeerState[];
  readonly members: readonly PeerState[];
}

export class PeerRole {
  readonly #rules: PeerRules;
  /** These two belong to the state with which the peer answers. No field needs to survive a restart. */
  listed: readonly PeerIdentity[] = [];
  proposal: readonly Founder[] | undefined;
  /** The last proposal of this process, also while it proposes nothing. */
  proposed: readonly Founder[] | undefined;
  formerSinceMs: number | undefined;

  constructor(rules: PeerRules) {
    this.#rules = rules;
  }

  step(round: Round): PeerStep {
    const { own, answers, isLost } = round;
    this.listed = identitiesOf(answers);
    this.proposal = undefined;
    if (own.node !== undefined && !isLost) return this.#withNode(round, own.node);
    const twice = repeatedName(this.listed);
    if (twice !== undefined) return wait(`two peers have the name ${twice}; give each a name of its own`);
    if (placeOf(own, this.listed) === 0)
      return wait(
        `its own address is not among the peers${round.silent.map((each) => `; there is no answer from ${each}`).join("")}`,
      );
    const hasBelonged = [own, ...answers].some(({ founders, hasOldData }) => founders !== undefined || hasOldData);
    return hasBelonged ? this.#join(round) : this.#form(round);
  }

  /**
   * A peer that has answered as a new one may have founded a cluster since, with a peer that was wiped before it was asked.
   * So nobody begins until all have proposed the same founders. That includes this peer's own answer: its proposal must
   * stand during the whole round, or two peers could each begin with the proposal that the other has just given up.
   */
  #form(round: Round): PeerStep {
    const { own, answers } = round;
    if (!this.#rules.mayFound) return wait("it may only join a cluster that exists, and no listed peer belongs to one");
    const lack = lackOf(round);
    if (lack !== undefined) return wait(`a new cluster needs every listed peer, and ${lack}`);
    const founders = this.listed;
    this.proposal = this.proposed = founders;
    const others = answers.filter(({ proposal }) => !isSameCluster(proposal, founders));
    if (others.length === 0) return { kind: "found", founders, node: placeOf(own, founders) };
    return wait(
      `a new cluster needs the same list on all peers, and ${namesOf(others)} must still reach exactly ${namesOf(founders)}`,
    );
  }

  #join(round: Round): PeerStep {
    const { own, answers } = round;
    const clusters =
      own.founders === undefined ? answers.flatMap(({ founders }) => (founders ? [founders] : [])) : [own.founders];
    const seen = clusters.flatMap((founders) => seenIn(round, founders) ?? []);
    const isNew = own.founders === undefined && own.hasOldData !== true;
    const begun =
      clusters.find((founders) => isSameCluster(this.proposed, founders)) ??
      seen.find((each) => isLateFounder(round, each))?.founders;
    if (isNew && begun !== undefined) return { kind: "found", founders: begun, node: placeOf(own, begun) };
    const working = seen.filter(({ members, view }) => 2 * members.length > view.members.length);
    if (own.isSetAside === true && clusters.length === 0)
      return wait(
        `the cluster was recovered without it, and it reaches no member of the new one; ${this.#rules.isAnnounced === true ? "announce it there with `etcdctl member add`" : "start them, or add their addresses to its list of peers"}`,
      );
    if (working.length === 0) return wait(noMajority(round, seen[0]));
    // An old entry of its list may lead to another cluster.
    const cluster = working.find((each) => isListedIn(each, own));
    if (cluster === undefined)
      return wait(
        this.#rules.isAnnounced === true
          ? "it joins when it was announced with `etcdctl member add`, and most members reach it at that address"
          : notListed,
      );
    return { kind: "claim", founders: cluster.founders, view: cluster.view };
  }

  #withNode(round: Round, node: number): PeerStep {
    const { own, nowMs } = round;
    const cluster = own.founders && seenIn(round, own.founders);
    if (cluster === undefined) return wait("its node is starting");
    const { members } = cluster.view;
    this.formerSinceMs = isFormer(cluster.view, node) ? (this.formerSinceMs ?? nowMs) : undefined;
    if (this.formerSinceMs !== undefined)
      return nowMs - this.formerSinceMs < leavingMs ? wait("its node is no member") : { kind: "retire" };
    if (this.#rules.isAnnounced === true) return followAnnouncements(round, cluster, node);
    return members.includes(node) ? shrink(round, cluster) : enter(round, cluster, node);
  }
}

/** Why the answers are not those of all listed peers; undefined if they are. */
function lackOf({ own: { size }, answers, silent }: Round): string | undefined {
  if (silent.length > 0) return `there is no answer from ${silent.join("; ")}`;
  // A peer on a copy of another one's folder has that one's name, and hides the member whose address it has.
  if (repeatedName(answers) !== undefined) return "two peers have the same name";
  return size === undefined || answers.length === size
    ? undefined
    : `the list leads to ${answers.length} peers, not to ${size}`;
}

function repeatedName(peers: readonly PeerIdentity[]): string | undefined {
  return peers.find(({ name }, index) => peers.findIndex((each) => each.name === name) < index)?.name;
}

function identitiesOf(answers: readonly PeerState[]): readonly PeerIdentity[] {
  return answers.map(({ name, token }) => ({ name, token })).toSorted((one, other) => (one.name < other.name ? -1 : 1));
}

export function namesOf(peers: readonly PeerIdentity[]): string {
  return peers.map(({ name }) => name).join(", ");
}

export function isSameCluster(one: readonly Founder[] | undefined, other: readonly Founder[]): boolean {
  return (
    one?.length === other.length &&
    one.every(({ name, token }, at) => name === other[at]?.name && token === other[at].token)
  );
}

/** Counts from 1; 0 if the peer is not among them. */
function placeOf({ name, token }: PeerIdentity, peers: readonly PeerIdentity[]): number {
  return peers.findIndex((each) => each.name === name && each.token === token) + 1;
}

function seenIn({ own, answers }: Round, founders: readonly Founder[]): Seen | undefined {
  const all = [...answers.filter(({ name }) => name !== own.name), { ...own, listed: [] }];
  const running = all.filter((each) => each.view !== undefined && isSameCluster(each.founders, founders));
  const [view] = running.flatMap((each) => each.view ?? []).toSorted((one, other) => other.membership - one.membership);
  // Two processes with copies of one folder are one member.
  const members = view?.members.flatMap((member) => running.find(({ node }) => node === member) ?? []) ?? [];
  const isCurrent = running.some((each) => each.view?.lacksLeader !== true);
  return view && { founders, view, isCurrent, running, members };
}

function isListedIn({ members, view }: Seen, peer: PeerIdentity): boolean {
  return 2 * members.filter(({ listed }) => placeOf(peer, listed) > 0).length > view.members.length;
}

/**
 * Whether the others have begun a cluster with this peer before its restart. Its folder could also be an old copy from
 * that time, so all other founders must say that they have never met the node, and no joining peer may have met it.
 */
function isLateFounder({ own, answers }: Round, { founders, view }: Seen): boolean {
  const node = placeOf(own, founders);
  // Without its only founder, a cluster cannot have begun.
  if (node === 0 || founders.length === 1 || view.membership > 0) return false;
  if (answers.some((each) => isSameCluster(each.founders, founders) && each.view?.met.includes(node))) return false;
  return founders.every(({ name, token }, index) => {
    // Folders from one machine image have the same token.
    const other = answers.find((each) => each.name === name && each.token === token);
    if (other?.founders === undefined) return other !== undefined;
    // A later node of that peer does not know whom its first one has met.
    return other.node === index + 1 && other.view?.met.includes(node) === false;
  });
}

function noMajority({ answers }: Round, cluster: Seen | undefined): string {
  if (cluster?.running.some(({ view }) => view?.lacksLeader === false))
    return `the cluster works, but only ${cluster.members.length} of its ${cluster.view.members.length} members are in the list of this peer, and answer; list most of them until this peer has joined`;
  const survivors = answers
    .filter(({ founders, hasOldData, isSetAside }) => founders !== undefined || (hasOldData && isSetAside !== true))
    .map(({ name }) => name);
  const running =
    cluster === undefined
      ? "none of its members runs"
      : `only ${cluster.members.length} of its ${cluster.view.members.length} members run`;
  return (
    `a cluster exists, of which ${survivors.join(" and ") || "this peer"} has data, but ${running}, so it cannot accept this peer; ` +
    `start the other members with their data folders, or correct the list of peers; if most of these are lost for good, ${howToRecover(survivors)}`
  );
}

/** The command refuses while any old node runs, and each survivor may have writes that the others lack. */
function howToRecover([first = "this peer", ...others]: readonly string[]): string {
  const stop = `stop ${[first, ...others].join(" and ")}, and run \`synod recover --data FOLDER`;
  return others.length === 0
    ? `${stop}\` there`
    : `${stop} --from FOLDER${" --from COPY".repeat(others.length)}\` on ${first}, with a copy of the folder of ${others.join(" and of ")}`;
}

/** The change that makes the node a member: in place of its former self, of a member that is not listed, or in addition. */
function enter(round: Round, cluster: Seen, add: number): PeerStep {
  const { own, answers, names } = round;
  const { members } = cluster.view;
  if (names === undefined || !cluster.isCurrent) return wait("the cluster does not answer");
  // The lists may have changed since the peer got its number.
  if (!isListedIn(cluster, own)) return wait(notListed);
  const nameOf = (node: number): string | undefined => cluster.founders[node - 1]?.name ?? names.get(node);
  const former = members.find((node) => nameOf(node) === own.name);
  if (former !== undefined) return { kind: "change", add, remove: former };
  if (members.length < (own.size ?? Infinity)) return { kind: "change", add, remove: 0 };
  // A member whose address is silent is still listed, so only complete lists count. One wrong list must not be enough.
  const lists = cluster.members.flatMap(({ listed, size }) =>
    listed.length === size && repeatedName(listed) === undefined ? [listed] : [],
  );
  const isUnlisted = (node: number): boolean => {
    const lacksIt = (list: readonly PeerIdentity[]): boolean => !list.some(({ name }) => name === nameOf(node));
    // A member that answers is listed, even if it has another name now.
    const isRunning = cluster.members.some((each) => each.node === node);
    return !isRunning && lacksIt(answers) && 2 * lists.filter(lacksIt).length > members.length;
  };
  const unlisted = lackOf(round) === undefined && members.find(isUnlisted);
  if (unlisted) return { kind: "change", add, remove: unlisted };
  return wait(
    `the cluster has its ${members.length} members; this peer replaces one when all others answer, and most members do not list that one`,
  );
}

/** Removes a member, if all that remain run, have the same list without it, and want no more members than that. */
function shrink(round: Round, { view, members, isCurrent }: Seen): PeerStep {
  const { own, answers } = round;
  const peers = identitiesOf(answers);
  const agree = answers.every(({ name, size, listed }) => {
    const isMember = members.some((member) => member.name === name);
    return isMember && size === peers.length && (name === own.name || namesOf(listed) === namesOf(peers));
  });
  // One peer is enough to ask for it.
  if (!agree || lackOf(round) !== undefined || placeOf(own, peers) !== 1) return rest;
  const remove = view.members.findLast((node) => !answers.some((each) => each.node === node));
  if (remove === undefined) return rest;
  // Without a leader, this peer may not know that it was removed itself.
  return isCurrent ? { kind: "change", add: 0, remove } : wait("the cluster does not answer");
}

/** Adds this peer's node if it was announced. Removes a node whose member was withdrawn, or votes with a later node. */
function followAnnouncements({ announced }: Round, { view: { members }, isCurrent }: Seen, node: number): PeerStep {
  if (announced === undefined || !isCurrent) return wait("the cluster does not answer");
  if (members.includes(node)) {
    const voters = announced.map(({ nodes }) => nodes.findLast((each) => members.includes(each)));
    const remove = members.find((member) => !voters.includes(member));
    return remove === undefined ? rest : { kind: "change", add: 0, remove };
  }
  const own = announced.find(({ nodes }) => nodes.includes(node));
  if (own === undefined) return { kind: "retire" };
  const former = members.find((member) => own.nodes.includes(member));
  return { kind: "change", add: node, remove: former ?? (own.needsPromotion ? node : 0) };
}
