/** Replicas of Multi-Paxos and Cheap Paxos propose commands that are due, such as the expiry of a lease. */
import { addressOf, nodeOf } from "@synod/protocol";
import type * as multi from "@synod/protocol/multi";
import { DueProposals } from "@synod/driver/internal";
import type { Life } from "../../protocol.ts";
import type { Behind } from "../stores/replicas.ts";

export function proposingDue(
  options: Behind<multi.Message, multi.Entry>,
  { address, clock }: Life,
  checkers: { hearsLeader(node: number, ballot: number): void },
): Behind<multi.Message, multi.Entry> {
  const proposer = addressOf("proposer", nodeOf(address));
  const proposals = new DueProposals(options.replica, {
    propose: (request) => options.send(proposer, request),
    clock,
    hearsLeader: true,
  });
  const heard = (message: multi.Message): void => {
    if (message.kind === "Heartbeat") checkers.hearsLeader(nodeOf(address), message.ballot);
    proposals.heard(message);
  };
  return { ...options, ticked: proposals.tick, heard };
}
