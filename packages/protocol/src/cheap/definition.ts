/**
 * The definition of Cheap Paxos: Multi-Paxos with a proposer of its own. More than half of the nodes are mains. The last
 * ones are auxiliaries, which have only an acceptor.
 */
import type { ProtocolDefinition } from "../definition.ts";
import { limits, timing } from "../limits.ts";
import type { Delivery } from "../multi/delivery.ts";
import { definition as multi, identities } from "../multi/definition.ts";
import { flexible, majority } from "../quorum.ts";
import { leaderAccess } from "../service.ts";
import { cheapConfigurationOf, type Configuration } from "./configuration.ts";
import type { Entry, Message } from "./messages.ts";
import { Proposer } from "./proposer.ts";

const mainRoles = ["proposer", "acceptor", "learner"] as const;
const auxiliaryRoles = ["acceptor"] as const;

const { leases: _, ...common } = multi;

export const definition: ProtocolDefinition<Message, Entry, Delivery, Configuration> = {
  ...common,
  name: "cheap",
  settingsOf({ nodes, quorums, learning = "distinguished", timeoutTicks }) {
    const auxiliaries = Math.floor((nodes - 1) / 2);
    const mains = nodes - auxiliaries;
    const changes = { learning, identities, timing: { ...timing, timeoutTicks } };
    const usual = cheapConfigurationOf(mains, auxiliaries, changes);
    if (quorums === undefined) return usual;
    const { phase1, phase2 } = { ...usual.quorums, ...quorums };
    return cheapConfigurationOf(mains, auxiliaries, { ...changes, quorums: flexible(nodes, phase1, phase2) });
  },
  // The leader removes silent mains, until only one is left.
  leastAcceptorsOf: ({ auxiliaries }) => majority(1 + auxiliaries.length).phase1,
  rolesOf: ({ auxiliaries }, node) => (auxiliaries.includes(node) ? auxiliaryRoles : mainRoles),
  joiners: { roles: mainRoles, highestNode: identities },
  accessOf: ({ nodes, auxiliaries }) => ({
    ...leaderAccess(nodes.filter((node) => !auxiliaries.includes(node))),
    witnesses: auxiliaries,
    staleReads: true,
    requestBytes: limits.largeValueBytes,
  }),
  newRole(role, configuration, context) {
    if (role !== "proposer") return multi.newRole(role, configuration, context);
    return new Proposer(configuration, context.node, context.random, context);
  },
  // A main that lacks slots could otherwise remove the only main that has them.
  replicaOf: (configuration) => ({ ...multi.replicaOf?.(configuration), needsOwnSnapshot: true }),
};
