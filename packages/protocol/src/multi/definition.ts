/**
 * The definition of Multi-Paxos.
 */
import { noSuchRole } from "../address.ts";
import type { ProtocolDefinition } from "../definition.ts";
import { limits, timing } from "../limits.ts";
import { flexible, majority } from "../quorum.ts";
import { leaderAccess } from "../service.ts";
import { Acceptor } from "./acceptor.ts";
import { configurationOf, firstMemberships, type Configuration } from "./configuration.ts";
import type { Delivery } from "./delivery.ts";
import { asEntry, slotOf } from "./entries.ts";
import { Learner } from "./learner.ts";
import { usualLease } from "./leasing.ts";
import { layout, type Entry, type Message } from "./messages.ts";
import { Proposer } from "./proposer.ts";

/**
 * The number of possible node numbers in a cluster whose members can change. Numbers are never reused, so this must be
 * enough for the whole life of the cluster. Ballots depend on it, so it never changes.
 */
export const identities = 100_000;

const roles = ["proposer", "acceptor", "learner"] as const;

export const definition: ProtocolDefinition<Message, Entry, Delivery, Configuration> = {
  name: "multi",
  layout,
  asEntry,
  slotOf,
  service: "store",
  usualNodes: 3,
  forgetful: ["learner"],
  sizes: ["phase1", "phase2"],
  leases: true,
  settingsOf({ nodes, quorums, learning = "distinguished", reads = "confirmed", timeoutTicks }) {
    const { phase1, phase2 } = { ...majority(nodes), ...quorums };
    const lease = reads === "leased" ? usualLease : undefined;
    return configurationOf(nodes, {
      quorums: flexible(nodes, phase1, phase2),
      learning,
      lease,
      identities,
      wakesFew: true,
      // Even with the default timeout, a node may miss one heartbeat. With a write every 10 ms, no commit point needs a heartbeat.
      timing: { ...timing, timeoutTicks, idleHeartbeatTicks: timing.electionTicks / 2, announceTicks: 2 },
    });
  },
  quorumsOf: ({ quorums: { phase1, phase2 } }) => ({ phase1, phase2 }),
  rolesOf: () => roles,
  joiners: { roles, highestNode: identities },
  accessOf: ({ nodes }) => ({ ...leaderAccess(nodes), staleReads: true, requestBytes: limits.largeValueBytes }),
  newRole(role, configuration, { node, random, clock, firstValue, isForLearner, hasNetwork: isThrifty = false }) {
    switch (role) {
      case "proposer":
        return new Proposer({ ...configuration, isThrifty }, node, random, { clock, firstValue, isForLearner });
      case "acceptor":
        return new Acceptor({ ...configuration, isThrifty }, node, clock);
      case "learner":
        return new Learner({ ...configuration, isThrifty }, node, { clock, random });
      default:
        return noSuchRole(role);
    }
  },
  replicaOf: (configuration) => ({ memberships: firstMemberships(configuration), proposes: true, sameSlots: true }),
};
