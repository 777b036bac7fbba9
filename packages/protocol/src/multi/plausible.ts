/**
 * Refuses messages that no correct node sends, before a role receives them. No message from outside may end a role,
 * make it count a vote twice, or make it use numbers that have no successor. Lies within these limits are not detected.
 * The role itself checks the memberships in heartbeats.
 */
import { isAddress, isOnNode, nodeOf, type Address } from "../address.ts";
import { areMemberships } from "../reconfiguration/memberships.ts";
import type { Bounds, Configuration } from "./configuration.ts";
import type { Message } from "./messages.ts";
import { isNumber, mostNumber } from "../plausible.ts";

export function isPlausible({ identities, limits }: Configuration, from: Address, message: Message): boolean {
  switch (message.kind) {
    case "Prepare":
      return isNumber(message.ballot) && message.from <= mostNumber;
    case "Accept":
      return isVote(message, limits);
    case "AcceptedValue":
      return isOnNode(from, "acceptor", identities) && isVote(message, limits);
    case "Heartbeat":
      return isNumber(message.ballot) && message.commitPoint <= mostNumber;
    case "Accepted":
    case "ClockReading":
      return isOnNode(from, "acceptor", identities);
    case "HeartbeatAck":
      return isOnNode(from, "acceptor", identities) && message.chosenThrough <= mostNumber;
    case "Rejected":
      return isOnNode(from, "acceptor", identities) && message.promised <= mostNumber;
    case "ProbeReply":
      return (
        isOnNode(from, "acceptor", identities) && message.promised <= mostNumber && message.chosenThrough <= mostNumber
      );
    case "Promised":
      return (
        isOnNode(from, "acceptor", identities) &&
        message.chosenThrough <= mostNumber &&
        areMemberships(message.memberships) &&
        message.accepted.every(({ slot, ballot }) => slot <= mostNumber && ballot <= mostNumber)
      );
    case "Learned":
      return message.slot <= mostNumber;
    case "Chosen":
      return message.from <= mostNumber && message.trimmedThrough <= mostNumber;
    case "TakeOver":
      return isOnNode(from, "proposer", identities) && isNumber(message.ballot);
    case "Trim":
      return isNode(identities, nodeOf(from)) && message.slot <= mostNumber && areMemberships(message.memberships);
    case "Read":
      return isNode(identities, message.learner) && message.query.length <= limits.valueBytes;
    case "StaleRead":
      return message.query.length <= limits.valueBytes;
    case "ReadAt":
      return isAddress(message.client) && message.query.length <= limits.valueBytes;
    case "ReadIndex":
      return isNumber(message.ballot) && message.commitPoint <= mostNumber && isNode(identities, message.node);
    default:
      return true;
  }
}

interface Vote {
  readonly ballot: number;
  readonly slot: number;
  readonly commitPoint: number;
}

/** A leader never proposes beyond its window, which is shorter than the number of slots that a learner keeps. */
function isVote({ ballot, slot, commitPoint }: Vote, { learnerSlots }: Bounds): boolean {
  const isCounted = ballot > 0 && slot > 0 && Math.max(ballot, commitPoint) <= mostNumber;
  return isCounted && slot <= commitPoint + learnerSlots;
}

/**
 * Members change, but the range of valid node numbers does not. Whether a vote counts depends on the membership of its
 * slot.
 */
function isNode(identities: number, node: number): boolean {
  return node >= 1 && node <= identities;
}
