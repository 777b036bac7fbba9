/**
 * Exhibits: proposers that miscount. All that Paxos proves rests on two quorums having an acceptor in common.
 */
import { addressOf, nodeOf, roleOf, type Address, type Ballot, type QuorumSystem } from "@synod/protocol";
import { sameValue } from "@synod/protocol/internal";
import * as multi from "@synod/protocol/multi";
import { PatchedRole, rewrite } from "@synod/stage/internal";
import type { Exhibit } from "../exhibit.ts";
import { multiWith, multiWithProposer } from "../parts/multi.ts";

/** Made by hand, past the check that refuses quorums which do not meet. */
function unchecked(acceptors: number, phase1: number, phase2: number): QuorumSystem {
  return { acceptors, phase1, phase2 };
}

const quorumOffByOne: Exhibit = {
  name: "quorum-off-by-one",
  title: "Half of the nodes counts as a majority",
  story:
    "Half of the nodes, rounded up, is a majority only for odd numbers of nodes. async-raft confirmed reads in a " +
    "cluster of three with the leader's own answer alone, and Apache Geode continued on both sides when a cluster of " +
    "two was partitioned. Two halves of four nodes have no common member, so each half can choose a value of its own. " +
    "Tests with three and five nodes do not find this.",
  source: "async-raft/async-raft pull request 143; GEODE-9822, apache/geode pull request 7126",
  simulation: multiWith({
    configuration: (configuration) => {
      const count = configuration.nodes.length;
      const half = Math.ceil(count / 2);
      return { ...configuration, quorums: unchecked(count, half, half) };
    },
  }),
};

const quorumsThatMiss: Exhibit = {
  name: "quorums-that-miss",
  title: "Both phases use small quorums, one for fast elections and one for fast writes",
  story:
    "Flexible Paxos allows small quorums in one phase, if every quorum of the other phase is large enough to share a " +
    "member with each of them. If the two sizes are treated as independent settings, such as 2 of 5 and 3 of 5, two " +
    "quorums may have no common member. Then acceptors that do not know a chosen value can elect a leader.",
  source: "Howard, Malkhi and Spiegelman, Flexible Paxos 2016, §3",
  simulation: multiWith({
    configuration: (configuration) => ({ ...configuration, quorums: unchecked(configuration.nodes.length, 2, 3) }),
  }),
  options: { nodes: 5, faults: ["constrained-election"] },
};

/** A node that believes in fewer members sends nothing to the others and takes nothing from them. */
const removedMembers: readonly number[] = [1, 5];

const twoConfigurations: Exhibit = {
  name: "two-configurations",
  title: "Nodes use different configurations whose quorums do not intersect",
  story:
    "In the first published version of Raft's single-server membership changes, a new leader could start a change " +
    "while an unfinished change of its predecessor existed. In a cluster of four, one leader adds a fifth member and " +
    "uses majorities of three, while another leader removes a member and uses two of three. The quorums {1, 3, 5} and " +
    "{2, 4} have no common member. Ongaro announced the bug in 2015; a leader must first commit an entry of its own " +
    "term. In this exhibit, node 2 uses {2, 3, 4} and the other nodes use all five.",
  source: "D. Ongaro, bug in single-server membership changes, raft-dev, July 2015",
  simulation: multiWith({
    proposer(configuration, node, random, clock) {
      if (node !== 2) return new multi.Proposer(configuration, node, random, { clock });
      const isRemoved = (address: Address): boolean =>
        roleOf(address) === "acceptor" && removedMembers.includes(nodeOf(address));
      const role = new multi.Proposer({ ...configuration, quorums: unchecked(5, 2, 2) }, node, random, { clock });
      return new PatchedRole(role, () => ({
        step(from, message, step) {
          if (!isRemoved(from)) step(from, message);
        },
        output(out) {
          for (const sent of [out.send, out.sendAfterPersist]) {
            rewrite(sent, (each) => (isRemoved(each.to) ? undefined : each));
          }
        },
      }));
    },
  }),
  options: { nodes: 5, faults: ["partition"] },
};

const sameAcceptorTwice: Exhibit = {
  name: "same-acceptor-twice",
  title: "A leader counts votes instead of voters, so a repeated vote completes a quorum",
  story:
    "xraft, akka-raft and liferaft counted with `votes += 1`, so an answer that arrives twice counts as two votes. " +
    "Repeated answers are normal, because a leader sends a proposal again when the answer is late. In a cluster of " +
    "three, one acceptor alone can then complete the majority, and clients are told that a value is chosen although " +
    "only one disk has it.",
  source: "xnnyygn/xraft issue 27; ktoso/akka-raft issue 45; neo4j/neo4j pull request 1388",
  simulation: multiWithProposer((_status, { nodes }) => {
    const counted = new Map<string, Set<number>>();
    return {
      step(from, message, step) {
        if (message.kind !== "Accepted") return step(from, message);
        const proposal = `${message.ballot}/${message.slot}`;
        const voters = counted.get(proposal) ?? new Set<number>();
        // The real role stores a set of acceptors. So a repeated vote gets the name of one that has not voted.
        const voter = [nodeOf(from), ...nodes].find((node) => !voters.has(node)) ?? nodeOf(from);
        counted.set(proposal, voters.add(voter));
        step(addressOf("acceptor", voter), message);
      },
    };
  }),
};

const oldVotesCommit: Exhibit = {
  name: "old-votes-commit",
  title: "A new leader regards a value as chosen because a majority has it, whatever the ballots",
  story:
    "Figure 8 of the Raft paper shows that an entry of an older term can be on a majority of nodes and still be lost. " +
    "LogCabin, the first implementation of Raft, had this bug, and so did canonical/raft, async-raft and PySyncObj. " +
    "In terms of Paxos, votes of different ballots must not be added: a value is chosen when a quorum accepts it in " +
    "one ballot. A new leader must propose the value in its own ballot first.",
  source: "Ongaro and Ousterhout 2014, figure 8; logcabin/logcabin issue 44; canonical/raft issue 220",
  simulation: multiWithProposer((_status, { quorums }) => {
    let preparing: Ballot = 0;
    let promises = new Map<Address, multi.Promised>();
    /** A majority has the same value in every slot up to this one. */
    let heldThrough: multi.Slot = 0;
    return {
      step(from, message, step) {
        if (message.kind === "Promised") {
          if (message.ballot !== preparing) {
            preparing = message.ballot;
            promises = new Map<Address, multi.Promised>();
          }
          promises.set(from, message);
          heldThrough = majorityHolds([...promises.values()], quorums.phase2);
        }
        step(from, message);
      },
      output(out) {
        rewrite(out.send, ({ to, message }) => {
          const leads = message.kind === "Accept" || message.kind === "Heartbeat";
          if (!leads || message.ballot !== preparing) return { to, message };
          return { to, message: { ...message, commitPoint: Math.max(message.commitPoint, heldThrough) } };
        });
      },
    };
  }),
};

/** The last slot, without a gap, for which this many acceptors report the same value in different ballots. */
function majorityHolds(promises: readonly multi.Promised[], count: number): multi.Slot {
  let through = promises.reduce((most, { chosenThrough }) => Math.max(most, chosenThrough), 0);
  for (;;) {
    const next = through + 1;
    const values = promises.flatMap(({ accepted }) => accepted.filter(({ slot }) => slot === next));
    const isHeld = values.some(({ value }) => {
      const same = values.filter((one) => sameValue(one.value, value));
      // Votes of a single ballot have really chosen the value, so they do not show the bug.
      return (
        same.length >= count && same.every(({ ballot }) => same.filter((one) => one.ballot === ballot).length < count)
      );
    });
    if (!isHeld) return through;
    through = next;
  }
}

export const quorumExhibits: readonly Exhibit[] = [
  quorumOffByOne,
  quorumsThatMiss,
  twoConfigurations,
  sameAcceptorTwice,
  oldVotesCommit,
];
