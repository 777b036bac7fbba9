/**
 * The section from which a peer takes the number of its next node. No two peers may ever get the same one. In a cluster whose
 * members are announced, as in etcd, it also has the list of these members.
 */

/** A member that was announced before its start, or with which the cluster began. */
export interface AnnouncedMember {
  /** Stays the same when its node is replaced. For a first member, it is the number of its first node. */
  readonly id: number;
  /** The name and the addresses for clients are empty until it has started. */
  readonly name: string;
  readonly clientUrls: readonly string[];
  readonly peerUrls: readonly string[];
  /** Whether it was announced as a learner. It is one until a node of it is a member. */
  readonly needsPromotion: boolean;
  /** Its nodes that are members or may become one, the newest last. */
  readonly nodes: readonly number[];
}

interface Names {
  /** A restored backup contains the names of another cluster. */
  cluster: string;
  last: number;
  byNode: Map<number, string>;
  /** Empty in a cluster whose peers follow their lists. */
  announced: AnnouncedMember[];
  lastId: number;
}

export interface OfCluster {
  readonly cluster: string;
  /** The announced members with which the cluster began. The first command that has them sets them. */
  readonly first?: readonly AnnouncedMember[];
}

interface Claim extends OfCluster {
  readonly name: string;
  /** The members that the peer knows, and the highest number that a member has had. */
  readonly members: readonly number[];
  readonly highest: number;
}

type Announcement = OfCluster & Pick<AnnouncedMember, "peerUrls" | "needsPromotion">;
type Update = OfCluster & Pick<AnnouncedMember, "id"> & Partial<Omit<AnnouncedMember, "nodes">>;

const initial = (): Names => ({ cluster: "", last: 0, byNode: new Map(), announced: [], lastId: 0 });

export const peerNames = {
  name: "synod/peers",
  initial,
  commands: {
    claim: (state: Names, claim: Claim) => nextNode(begun(state, claim), claim),
    /** Gives a new node to the member with one of these addresses. Returns the reason if that is not possible. */
    claimAnnounced(state: Names, claim: Claim & Pick<AnnouncedMember, "peerUrls">) {
      const { name, members, highest, peerUrls } = claim;
      const member = begun(state, claim).announced.find((each) => sharesHost(each.peerUrls, peerUrls));
      if (member === undefined) return `no member has the address ${peerUrls.join(" or ")}`;
      if (state.announced.some((each) => each.name === name && each.id !== member.id))
        return `another member has the name ${name}`;
      const node = nextNode(state, claim);
      const nodes = [...member.nodes.filter((each) => each > highest || members.includes(each)), node];
      state.announced = state.announced.map((each) => (each.id === member.id ? { ...each, nodes } : each));
      return { node, id: member.id };
    },
    /** Returns the id of the new member. */
    announce(state: Names, announcement: Announcement) {
      const { peerUrls, needsPromotion } = announcement;
      if (begun(state, announcement).announced.some((each) => sharesHost(each.peerUrls, peerUrls))) return "taken";
      state.lastId += 1;
      state.announced.push({ id: state.lastId, name: "", clientUrls: [], peerUrls, needsPromotion, nodes: [] });
      return state.lastId;
    },
    update(state: Names, update: Update) {
      const { cluster: _cluster, first: _first, id, ...change } = update;
      const others = begun(state, update).announced.filter((each) => each.id !== id);
      if (others.length === state.announced.length) return "unknown";
      if (others.some((each) => sharesHost(each.peerUrls, change.peerUrls ?? []))) return "taken";
      state.announced = state.announced.map((each) => (each.id === id ? { ...each, ...change } : each));
      return "done";
    },
    /** The peers then remove the member's node. */
    withdraw(state: Names, withdrawal: OfCluster & Pick<AnnouncedMember, "id">) {
      const others = begun(state, withdrawal).announced.filter(({ id }) => id !== withdrawal.id);
      if (others.length === state.announced.length) return "unknown";
      if (others.length === 0) return "last";
      state.announced = others;
      return "done";
    },
  },
  queries: {
    names: (state: Names, cluster: string) => (state.cluster === cluster ? state.byNode : new Map<number, string>()),
    announced: (state: Names, { cluster, first = [] }: OfCluster): readonly AnnouncedMember[] =>
      state.cluster === cluster && state.announced.length > 0 ? state.announced : first,
  },
};

function begun(state: Names, { cluster, first = [] }: OfCluster): Names {
  if (state.cluster !== cluster) Object.assign(state, initial(), { cluster });
  if (state.announced.length === 0) Object.assign(state, { announced: [...first], lastId: first.length });
  return state;
}

function nextNode(state: Names, { name, members, highest }: Claim): number {
  for (const node of state.byNode.keys()) if (node <= highest && !members.includes(node)) state.byNode.delete(node);
  state.last = Math.max(state.last, highest) + 1;
  state.byNode.set(state.last, name);
  return state.last;
}

/** Whether two of the URLs have the same host and port. */
function sharesHost(urls: readonly string[], others: readonly string[]): boolean {
  const hostOf = (url: string): string => url.replace(/^\w+:\/\//, "").toLowerCase();
  return urls.some((url) => others.some((other) => hostOf(url) === hostOf(other)));
}
