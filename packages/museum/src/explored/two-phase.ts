/**
 * Two-phase commit, small: a transaction of two participants, and its coordinator.
 */
import { addressOf } from "@synod/protocol";
import * as commit from "@synod/protocol/internal/commit";
import type { TwoPhaseParts } from "@synod/world/protocols";
import { outcomeIn, transaction, transactionTiming, transactionUnused, writesOf } from "./transactions.ts";
import type { HowFar, Posted, SmallCluster } from "./small-cluster.ts";

const { twoPhase } = commit;
type Message = commit.twoPhase.Message;
type Entry = commit.twoPhase.Entry;

/** How it begins. */
export const twoPhaseCases = {
  requests: "a client commits a transaction of two participants",
} as const;

const coordinator = addressOf("coordinator", 1);
const nodes = 2;

/** @param replaced parts that are not the real ones */
export function smallTwoPhase(
  { ballots, slots, crashes = true }: HowFar = {},
  replaced: Partial<TwoPhaseParts> = {},
): SmallCluster<Message, Entry, never> {
  if (ballots !== undefined || slots !== undefined) throw new RangeError("two-phase has neither ballots nor slots");
  const configuration = commit.commitConfigurationOf(nodes, { timing: transactionTiming });
  const newCoordinator = replaced.coordinator ?? ((...given) => new twoPhase.Coordinator(...given));
  const newParticipant = replaced.participant ?? ((...given) => new twoPhase.Participant(...given));
  const participants = transaction.participants.map(({ node }) => addressOf("participant", node));
  const inquiry = { kind: "Inquire", ...transaction } as const;
  return {
    protocol: "two-phase",
    layout: twoPhase.layout,
    bounds: { coordinators: 1, participants: participants.length, transactions: 1 },
    roles: [
      {
        address: coordinator,
        create() {
          const role = newCoordinator(configuration, 1);
          // It has given out the number of the transaction.
          role.restore({ kind: "Reserved", through: transaction.transaction });
          return role;
        },
        ...{ part: "acts", hasTimers: true },
      },
      ...transaction.participants.map(({ node }) => ({
        address: addressOf("participant", node),
        create: () => newParticipant(configuration, node),
        ...{ part: "acts" as const, hasTimers: false },
      })),
    ],
    requests: [
      ...writesOf(nodes),
      { from: addressOf("client", 1), to: coordinator, message: { kind: "Commit", ...transaction } },
      // A participant in doubt may ask the others at any time.
      ...participants.flatMap((from) =>
        [coordinator, ...participants]
          .filter((to) => to !== from)
          .map((to): Posted<Message> => ({ from, to, message: inquiry })),
      ),
    ],
    crashes,
    allows: () => true,
    isLost: () => false,
    unused: [...transactionUnused, "Object.recovered"],
    votesIn: ({ message }) => outcomeIn(message, [coordinator]),
    showSlot: () => " for the transaction",
    learnedIn: () => undefined,
    quorums: { acceptors: 1, phase1: 1, phase2: 1 },
    alike: [],
  };
}
