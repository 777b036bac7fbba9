/**
 * Paxos Commit, small: a transaction of two participants, three acceptors, and two leaders.
 */
import { addressOf, nodeOf } from "@synod/protocol";
import * as commit from "@synod/protocol/internal/commit";
import type { PaxosCommitParts } from "@synod/world/protocols";
import { outcomeIn, transaction, transactionTiming, transactionUnused, writesOf } from "./transactions.ts";
import type { HowFar, SmallCluster } from "./small-cluster.ts";

const { paxosCommit } = commit;

/** In ballot 1 the participants propose their votes. Ballot 3 is the first one of the second leader. */
const usualBallots = 3;

/** How it begins. */
export const commitCases = {
  requests: "one leader collects the votes, and another one may finish the transaction at any time",
} as const;

const leaders = [1, 2];
const acceptors = [1, 2, 3].map((node) => addressOf("acceptor", node));
/** A third node has only an acceptor. */
const nodes = 3;

/** @param replaced parts that are not the real ones */
export function smallCommit(
  { ballots = usualBallots, slots, crashes = true }: HowFar = {},
  replaced: Partial<PaxosCommitParts> = {},
): SmallCluster<commit.paxosCommit.Message, commit.paxosCommit.Entry, never> {
  if (slots !== undefined) throw new RangeError("commit has a single transaction here, and no slots");
  const sound = paxosCommit.configurationOf(nodes, { timing: transactionTiming });
  const configuration = { ...sound, quorums: replaced.quorums?.(sound.quorums) ?? sound.quorums };
  const newLeader = replaced.leader ?? ((...given) => new paxosCommit.Leader(given[0], given[1], () => 1));
  const newAcceptor = replaced.acceptor ?? ((...given) => new paxosCommit.Acceptor(...given));
  const newParticipant = replaced.participant ?? ((...given) => new paxosCommit.Participant(...given));
  const { participants } = transaction;
  return {
    protocol: "commit",
    layout: paxosCommit.layout,
    bounds: { leaders: leaders.length, participants: participants.length, acceptors: acceptors.length, ballots },
    roles: [
      ...leaders.map((node) => ({
        address: addressOf("proposer", node),
        create: () => newLeader(configuration, node, () => 0),
        ...{ part: "acts" as const, hasTimers: false },
      })),
      ...participants.map(({ node }) => ({
        address: addressOf("participant", node),
        create: () => newParticipant(configuration, node),
        ...{ part: "acts" as const, hasTimers: true },
      })),
      ...acceptors.map((address) => ({
        address,
        create: () => newAcceptor(configuration, nodeOf(address)),
        ...{ part: "answers" as const, hasTimers: false },
      })),
    ],
    requests: [
      ...writesOf(nodes),
      {
        ...{ from: addressOf("client", 1), to: addressOf("proposer", 1) },
        message: { kind: "Commit", ...transaction },
      },
      // An acceptor may ask another leader to finish the transaction at any time.
      {
        ...{ from: addressOf("acceptor", 1), to: addressOf("proposer", 2) },
        message: { kind: "Inquire", ...transaction },
      },
    ],
    crashes,
    allows: (message) => !("ballot" in message) || message.ballot <= ballots,
    // The only question that has an effect is among the requests.
    isLost: ({ message }) => message.kind === "Inquire",
    unused: [...transactionUnused, "Object.recovered"],
    // Slot 1 stands for the vote of participant 1, and slot 2 for that of participant 2.
    votesIn: ({ from, message }) =>
      message.kind === "Accepted"
        ? message.votes.map(({ participant, prepared }) => ({
            ...{ acceptor: from, slot: participant, ballot: message.ballot, value: prepared ? "yes" : "no" },
          }))
        : outcomeIn(message, acceptors),
    showSlot: (slot) => (slot === 0 ? " for the transaction" : ` for participant ${slot}`),
    learnedIn: () => undefined,
    quorums: configuration.quorums,
    alike: acceptors.map((acceptor) => [acceptor]),
  };
}
