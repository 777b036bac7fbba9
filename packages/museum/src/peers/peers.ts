/** Exhibits: peers that form and repair a cluster. Most of them show the real role a round that is not true. */
import type { PeerIdentity, PeerState, Round } from "@synod/protocol/internal";
import { newPeersSimulation, type PeerParts } from "@synod/world/internal";
import type { Exhibit } from "../exhibit.ts";
import type { Changed } from "../parts/changed.ts";

function peersWith(replaced: Partial<PeerParts>): Changed<PeerParts> {
  return { ...newPeersSimulation(replaced), replaced };
}

/** Peers whose role sees each round with these changes. */
function seeing(change: (round: Round) => Partial<Round>): Changed<PeerParts> {
  return peersWith({ step: (role, round) => role.step({ ...round, ...change(round) }) });
}

/** Peers whose role sees each answer with these changes. */
function hearing(change: (answer: PeerState, round: Round) => Partial<PeerState>): Changed<PeerParts> {
  return seeing((round) => ({ answers: round.answers.map((answer) => ({ ...answer, ...change(answer, round) })) }));
}

/** A round in which these answers seem to be all that the list leads to. */
function only(answers: readonly PeerState[], { own }: Round): Partial<Round> {
  return { own: { ...own, size: answers.length }, answers, silent: [] };
}

function identitiesIn({ answers }: Round): readonly PeerIdentity[] {
  return answers.map(({ name, token }) => ({ name, token })).toSorted((one, other) => (one.name < other.name ? -1 : 1));
}

const isNew = ({ founders, hasOldData }: Round["own"]): boolean => founders === undefined && hasOldData !== true;
const isMajority = (answers: readonly PeerState[], { own }: Round): boolean => 2 * answers.length > (own.size ?? 0);

const ownRules = "Synod's rules for peers, in docs/protocols/peers.md";

export const peerExhibits: readonly Exhibit[] = [
  {
    name: "founded-without-proposals",
    title: "A peer founds a cluster as soon as all listed peers have answered that they are new",
    story:
      "The answers of a round are from different moments. One peer hears that all are new, and takes a while to create its " +
      "node. Meanwhile another peer is wiped, also hears that all are new, and founds a cluster with other founders. All " +
      "peers must first propose the same founders.",
    source: ownRules,
    simulation: hearing((_, round) => ({ proposal: identitiesIn(round) })),
  },
  {
    name: "founded-by-a-majority",
    title: "A majority of new peers founds a cluster without waiting for the others",
    story:
      "A majority is enough to choose values, because two majorities share a node that remembers. Wiped peers remember " +
      "nothing. Two of three lose their folders while the third is down, find each other, and begin an empty cluster beside " +
      "the only copy of the data. Founding needs an answer from every listed peer.",
    source: ownRules,
    simulation: seeing((round) =>
      isNew(round.own) && round.answers.every(isNew) && isMajority(round.answers, round)
        ? only(round.answers, round)
        : {},
    ),
  },
  {
    name: "founded-beside-a-survivor",
    title: "Wiped peers found a new cluster because the old one has lost its majority",
    story:
      "All peers answer, and most of them are new. The old cluster can never choose again, so the new peers begin without " +
      "its survivor. Clients now get an empty store instead of an error, and write to it. Only an operator can decide to " +
      "give up the old data, so the peers must wait.",
    source: ownRules,
    simulation: seeing((round) => {
      const wiped = round.answers.filter(isNew);
      const hasOld = wiped.length < round.answers.length && round.silent.length === 0;
      return isNew(round.own) && hasOld && isMajority(wiped, round) ? only(wiped, round) : {};
    }),
  },
  {
    name: "founded-by-those-in-the-dns",
    title: "Peers found a cluster with the addresses that the DNS shows, however few",
    story:
      "One name leads to all peers, and the DNS leaves out those that are down or not ready. No address is silent, so the " +
      "list looks complete. A wiped peer that sees no survivor founds a second cluster. Peers must know how many they are, " +
      "and count the answers.",
    source: ownRules,
    simulation: seeing(({ own }) => (isNew(own) ? { own: { ...own, size: undefined } } : {})),
  },
  {
    name: "damaged-record-taken-for-none",
    title: "A peer that cannot read its record says that it is new, although it has data",
    story:
      "The small file that names a peer's cluster is damaged, and the log beside it is whole. If the other peers were wiped, " +
      "all now look new, and found an empty cluster. The last copy of the data is set aside and then deleted. A peer must " +
      "report data that it cannot assign to a cluster.",
    source: "Alagappan et al., Protocol-Aware Recovery for Consensus-Based Storage (2018), on damage taken for absence",
    simulation: seeing(({ own, answers }) => ({
      own: { ...own, hasOldData: false },
      answers: answers.map((answer) => ({ ...answer, hasOldData: false })),
    })),
  },
  {
    name: "late-founder-from-an-old-copy",
    title: "A founder without a node starts its first node, although that node has run before",
    story:
      "A founder that restarts before it has created its node may do so later. But a copy of its folder from that time looks " +
      "the same, and then the node votes again without its promises. The peer may use its first number only if all other " +
      "founders say that they have never met that node.",
    source: "Chandra, Griesemer and Redstone, Paxos Made Live (2007), §5.1",
    simulation: hearing(({ view }) => ({ view: view && { ...view, met: [] } })),
  },
  {
    name: "unreachable-member-removed",
    title: "Members remove a member that none of them can reach",
    story:
      "A member that does not answer looks like one that was taken off the list. The others remove it during a restart or a " +
      "partition, and the cluster tolerates fewer failures than its operator believes. A silent address is still listed, " +
      "and only a complete list shows that a member should leave.",
    source: ownRules,
    simulation: seeing((round) => {
      const answers = round.answers.map((answer) => ({ ...answer, size: answer.listed.length }));
      return round.own.view?.members.includes(round.own.node ?? 0) === true ? only(answers, round) : {};
    }),
  },
  {
    name: "member-replaced-for-one-list",
    title: "A joining peer replaces a member that only its own list lacks",
    story:
      "A new peer is started with a list in which one member is missing. The cluster already has as many members as that " +
      "list, so the peer takes the place of the missing one, which is healthy and which all others list. Most members must " +
      "agree that it should leave.",
    source: ownRules,
    simulation: hearing((_, round) =>
      round.own.view?.members.includes(round.own.node ?? 0) === false
        ? { listed: identitiesIn(round), size: round.answers.length }
        : {},
    ),
  },
  {
    name: "peer-listed-by-name",
    title: "A peer joins when the members list its name, even if that leads to another machine",
    story:
      "A peer moves to a new machine and keeps its name, while the old process still runs. The new one replaces it. The old " +
      "one sees its name in the members' lists, takes a new number, and replaces the new one, and so on for ever. A list " +
      "must name a peer together with its folder.",
    source: ownRules,
    simulation: hearing(({ listed }, { own }) => ({
      listed: listed.map((each) => (each.name === own.name ? own : each)),
    })),
  },
  {
    name: "node-number-reused",
    title: "A peer takes the number after the highest that a member has had",
    story:
      "The number looks unused, but another peer may have taken it and not yet be a member. Two peers that return at the same " +
      "time then run one node with two disks, and each lacks the promises of the other. The log must remember every number " +
      "that it has given out.",
    source: "Lamport, Paxos Made Simple (2001), §2.2 and §2.5: an acceptor must remember its promises",
    simulation: peersWith({
      claim(state, { name, highest }) {
        state.byNode.set(highest + 1, name);
        return highest + 1;
      },
    }),
  },
];
