/**
 * The transaction that small clusters with commit protocols have, and how its outcome becomes visible.
 */
import { addressOf, type Address } from "@synod/protocol";
import * as commit from "@synod/protocol/internal/commit";
import type { Posted, Vote } from "./small-cluster.ts";

/** Two participants, each with one write. */
export const transaction = {
  transaction: 1,
  participants: [
    { node: 1, writes: 1 },
    { node: 2, writes: 1 },
  ],
} as const;

/** Time passes in any amount, so the shortest waits are enough. No client disappears. */
export const transactionTiming: commit.CommitTiming = {
  ...{ retryTicks: 1, voteTicks: 1, doubtTicks: 1 },
  ...{ holdTicks: Infinity, goneTicks: Infinity },
};

/** With these times, it makes no difference how many ticks have passed, or how often a participant has asked. */
export const transactionUnused = [
  ...["Reminders", "Participant.#inquiries"],
  ...["Commitment.lifeTicks", "Commitment.ageTicks", "Commitment.refusals"],
  ...["Object.ageTicks", "Object.silentTicks", "Object.unheardTicks"],
];

/** The writes of the client. A participant that is asked to vote before it has them aborts the transaction. */
export function writesOf(nodes: number): readonly Posted<commit.Put>[] {
  return transaction.participants.map(({ node }) => ({
    ...{ from: addressOf("client", 1), to: addressOf("participant", node) },
    message: {
      ...{ kind: "Put", transaction: transaction.transaction, sequence: 1 },
      ...{ key: keyOf(node, nodes), value: Uint8Array.of(1) },
    },
  }));
}

/**
 * The outcome that a role reports. It is final, so it counts like a value for which all acceptors have voted. Slot 0
 * stands for the transaction.
 */
export function outcomeIn(message: { readonly kind: string }, acceptors: readonly Address[]): readonly Vote[] {
  if (!isDecision(message)) return [];
  const value = message.committed ? "committed" : "aborted";
  return acceptors.map((acceptor) => ({ acceptor, slot: 0, ballot: 0, value }));
}

function isDecision(message: { readonly kind: string }): message is commit.Decision {
  return message.kind === "Decision";
}

/** A key that the participant of a node stores. */
function keyOf(node: number, nodes: number): Uint8Array {
  for (let byte = "a".charCodeAt(0); ; byte++) {
    const key = Uint8Array.of(byte);
    if (commit.ownerOf(key, nodes) === node) return key;
  }
}
