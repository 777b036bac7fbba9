/**
 * The definition of the protocol. Each name has its own register, so that the client of named decisions can use it.
 */
import {
  addressOf,
  asNamedEntry,
  Decrees,
  leaderAccess,
  namedLayout,
  noSuchRole,
  timing,
} from "@synod/protocol/internal";
import type { Full, Named, NodeRole, ProtocolDefinition } from "@synod/protocol";
import { Acceptor } from "./acceptor.ts";
import { Learner } from "./learner.ts";
import { asEntry, layout, type Delivery, type Entry, type Message } from "./messages.ts";
import { Proposer } from "./proposer.ts";
import { rolesOf, type UnanimousRole } from "./roles.ts";

type NamedMessage = Named<Message> | Full;

interface Settings {
  readonly acceptors: number;
}

const { retryTicks } = timing;

export const definition: ProtocolDefinition<NamedMessage, Named<Entry>, Named<Delivery>, Settings> = {
  name: "unanimous",
  layout: namedLayout(layout),
  asEntry: (message) => asNamedEntry(message, asEntry),
  slotOf: () => 0,
  service: "decrees",
  usualNodes: 3,
  forgetful: ["learner"],
  // All acceptors are the only quorum.
  sizes: [],
  settingsOf({ nodes, learning }) {
    if (learning !== undefined) throw new RangeError("learning: unanimous sends every vote to every learner");
    return { acceptors: nodes };
  },
  quorumsOf: ({ acceptors }) => ({ all: acceptors }),
  rolesOf: (_settings, node) => rolesOf(node),
  accessOf: () => leaderAccess([1]),
  newRole: (role, settings) =>
    new Decrees({
      newRole: () => newRole(role, settings),
      isSettled: ({ chosen }) => chosen !== false,
      valueBytesOf: (message) => ("value" in message ? message.value.length : 0),
    }),
};

function newRole(role: NodeRole, { acceptors }: Settings): UnanimousRole {
  switch (role) {
    case "proposer":
      return new Proposer({ acceptors, retryTicks });
    case "acceptor": {
      const learners = Array.from({ length: acceptors }, (_, index) => addressOf("learner", index + 1));
      return new Acceptor({ proposer: addressOf("proposer", 1), learners });
    }
    case "learner":
      return new Learner({ acceptors, retryTicks });
    default:
      return noSuchRole(role);
  }
}
