/** Many decrees, each with a name and its own instance of single-decree Paxos. */
import { addressOf, noSuchRole, type Address, type NodeRole } from "../address.ts";
import { asNamedEntry as asEntryOf, Decrees, namedLayout as layoutOf } from "../decrees.ts";
import type { DecreeLimits, Full, Named } from "../decrees.ts";
import type { Layout } from "../layout.ts";
import type { Random, RoleMachine, RoleStatus } from "../output.ts";
import type { QuorumSystem } from "../quorum.ts";
import { Acceptor } from "./acceptor.ts";
import { randomDelay } from "./delay.ts";
import type { Delivery } from "./delivery.ts";
import { asEntry } from "./entries.ts";
import { Learner } from "./learner.ts";
import { layout, type Entry, type Message } from "./messages.ts";
import { Proposer } from "./proposer.ts";

export type NamedMessage = Named<Message> | Full;
export type NamedEntry = Named<Entry>;
export type NamedDelivery = Named<Delivery>;

export const namedLayout: readonly Layout[] = layoutOf(layout);

/** @throws TypeError for a kind of message that is never logged */
export function asNamedEntry(message: NamedMessage): NamedEntry {
  return asEntryOf(message, asEntry);
}

export interface NamedOptions {
  readonly role: NodeRole;
  readonly node: number;
  /** Each node from 1 to `quorums.acceptors` has all three roles. */
  readonly quorums: QuorumSystem;
  readonly retryTicks: number;
  readonly random: Random;
  /** How many decrees and bytes a role may store. */
  readonly limits?: DecreeLimits;
}

export class NamedRole extends Decrees<Message, Entry, Delivery> {
  constructor(options: NamedOptions) {
    super({ newRole: (clients) => newRole(options, clients), isSettled, valueBytesOf, limits: options.limits });
  }
}

function newRole(
  { role, node, quorums, retryTicks, random }: NamedOptions,
  clients: readonly Address[],
): RoleMachine<Message, Entry, Delivery> {
  const proposers = quorums.acceptors;
  switch (role) {
    case "proposer":
      return new Proposer({ node, proposers, quorums, retryTicks, delay: randomDelay(random, retryTicks) });
    case "acceptor": {
      const learners = Array.from({ length: proposers }, (_, index) => addressOf("learner", index + 1));
      return new Acceptor({ proposers, learners });
    }
    case "learner":
      // Each question to a proposer costs a ballot. If the client has given up, no value may ever be chosen.
      return new Learner({ quorums, proposers, tells: [], clients, retryTicks, maxInquiries: 2 * proposers });
    default:
      return noSuchRole(role);
  }
}

/** Whether a role does nothing more until it receives a message. */
function isSettled({ phase, isAsking }: RoleStatus): boolean {
  return phase === undefined ? isAsking !== true : phase === "idle" || phase === "chosen";
}

function valueBytesOf(message: Message): number {
  switch (message.kind) {
    case "Promised":
      return message.acceptedValue.length;
    case "Prepare":
    case "Rejected":
    case "Inquire":
      return 0;
    default:
      return message.value.length;
  }
}
