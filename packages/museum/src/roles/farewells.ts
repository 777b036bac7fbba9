/**
 * Exhibits: members that leave, while others are cut off or far behind.
 */
import { addressOf, nodeOf, roleOf, unchanged } from "@synod/protocol/internal";
import { rewrite } from "@synod/stage/internal";
import type { Fault } from "@synod/world";
import type { Exhibit } from "../exhibit.ts";
import { multiWithLearner, multiWithProposer } from "../parts/multi.ts";

/** Node 1 is cut off, and each of the three nodes is replaced meanwhile. */
const schedule: readonly Fault[] = [
  { index: 0, name: "partition", at: 300_000, microseconds: 3_500_000, nodes: [1], amount: 0 },
  ...[2, 3, 1].map((node, place) => ({
    index: place + 1,
    name: "replace-node",
    at: 400_000,
    microseconds: 0,
    nodes: [node],
    amount: 0,
  })),
];

const farewellNotSaid: Exhibit = {
  name: "farewell-not-said",
  title: "A leader tells a node that it has left while it leaves, and never again",
  story:
    "A node is cut off while it is voted out, and every node that it knows is replaced as well. When it comes back it asks " +
    "those nodes who leads, and none is there any more. The members do not expect it, so nobody speaks to it: it tries to " +
    "be elected for ever. A leader must tell former members from time to time that they may stop.",
  source:
    "Ongaro, Consensus: Bridging Theory and Practice (2014), §4.2.3: removed servers that do not hear of their removal " +
    "disturb the cluster",
  simulation: multiWithProposer(() => ({
    output(out) {
      const told = new Set(out.send.map(({ to }) => to));
      rewrite(out.send, (envelope) => {
        const { to, message } = envelope;
        const isFarewell =
          message.kind === "Heartbeat" && roleOf(to) === "proposer" && !told.has(addressOf("acceptor", nodeOf(to)));
        return isFarewell ? undefined : envelope;
      });
    },
  })),
  options: { nodes: 3, seconds: 4, membersChange: true, schedule },
};

const learnerAsksTheFirst: Exhibit = {
  name: "learner-asks-the-first-members",
  title: "A learner that is behind asks the members that it knows from its own log",
  story:
    "The log tells who the members are, and a learner that is behind has not read that part yet. Meanwhile all members that " +
    "it knows have been replaced. It asks them for the missing slots, and they are gone. The heartbeats of the leader " +
    "name the present members, and a learner must listen to them before it understands how they came about.",
  source: "Lamport, Malkhi and Zhou, Reconfiguring a State Machine (2010), on how a process finds the configuration",
  simulation: multiWithLearner(() => ({
    step: (from, message, step) =>
      step(from, message.kind === "Heartbeat" ? { ...message, memberships: unchanged } : message),
  })),
};

export const farewellExhibits: readonly Exhibit[] = [farewellNotSaid, learnerAsksTheFirst];
