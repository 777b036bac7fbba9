/**
 * The definition of single-decree Paxos. Clients name the decrees, and each name has its own instance of the protocol.
 */
import type { ProtocolDefinition } from "../definition.ts";
import { flexible, majority, type QuorumSystem } from "../quorum.ts";
import { leaderAccess } from "../service.ts";
import { asNamedEntry, NamedRole, namedLayout } from "./named.ts";
import type { NamedDelivery, NamedEntry, NamedMessage } from "./named.ts";

interface Settings {
  readonly nodes: readonly number[];
  readonly quorums: QuorumSystem;
}

const roles = ["proposer", "acceptor", "learner"] as const;

/**
 * Much longer than a leader's retry time. No window limits the decrees that repeat their messages at once, and even a
 * short Prepare or Inquire may be answered with a large value. Failover does not wait for it: the client asks the next node.
 */
const retryTicks = 100;
/** A learner does not know the size of the value, and its question may start a rival ballot. So it waits as for the largest. */
const learnerRetryTicks = 5 * retryTicks;

export const definition: ProtocolDefinition<NamedMessage, NamedEntry, NamedDelivery, Settings> = {
  name: "basic",
  layout: namedLayout,
  asEntry: asNamedEntry,
  slotOf: () => 0,
  service: "decrees",
  usualNodes: 3,
  forgetful: ["learner"],
  sizes: ["phase1", "phase2"],
  settingsOf({ nodes: count, quorums, learning }) {
    if (learning === "distinguished") throw new RangeError("learning: basic sends every vote to every learner");
    const { phase1, phase2 } = { ...majority(count), ...quorums };
    const nodes = Array.from({ length: count }, (_, index) => index + 1);
    return { nodes, quorums: flexible(count, phase1, phase2) };
  },
  quorumsOf: ({ quorums: { phase1, phase2 } }) => ({ phase1, phase2 }),
  rolesOf: () => roles,
  accessOf: ({ nodes }) => leaderAccess(nodes),
  newRole: (role, { quorums }, { node, random }) =>
    new NamedRole({ role, node, quorums, retryTicks: role === "learner" ? learnerRetryTicks : retryTicks, random }),
};
