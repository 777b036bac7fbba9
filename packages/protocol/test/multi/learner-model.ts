/** A model of the learner, which stores all messages. Tests compare both after every short sequence of messages. */
import { expect } from "vitest";
import { unchanged, type QuorumSystem } from "../../src/internal.ts";
import { configurationOf, Learner } from "../../src/multi/index.ts";
import { acceptor, chosen, heartbeat, proposer, step, text } from "./stage.ts";
import { turn, value, type Did } from "./stage.ts";

export const ownNode = 1;

/** An event at the learner of node 1. The name of a value is its ballot and slot. */
type Event =
  | {
      readonly kind: "vote";
      readonly ballot: number;
      readonly slot: number;
      readonly node: number;
      readonly commit: number;
    }
  | { readonly kind: "commit"; readonly ballot: number; readonly through: number }
  | { readonly kind: "chosen"; readonly from: number; readonly through: number }
  | { readonly kind: "installed"; readonly slot: number };

export function happen(role: Learner, event: Event): Did {
  switch (event.kind) {
    case "vote": {
      const { ballot, slot, node, commit } = event;
      if (node !== ownNode) return step(role, acceptor(node), { kind: "Accepted", ballot, slot });
      const what = value(`${ballot}/${slot}`);
      return step(role, acceptor(node), { kind: "AcceptedValue", ballot, slot, commitPoint: commit, value: what });
    }
    case "commit":
      return step(role, proposer(event.ballot), heartbeat(event.ballot, event.through));
    case "chosen": {
      const slots = Array.from({ length: event.through - event.from + 1 }, (_, index) => event.from + index);
      return step(
        role,
        acceptor(ownNode),
        chosen(
          event.from,
          slots.map((slot) => `log/${slot}`),
        ),
      );
    }
    case "installed":
      return turn((out) => role.installed(event.slot, out, unchanged));
  }
}

/** The values that each event should deliver, computed from all events up to it. */
function expectedDeliveries(quorums: QuorumSystem, history: readonly Event[]): string[][] {
  let delivered = 0;
  return history.map((event, index) => {
    const past = history.slice(0, index + 1);
    const deliveries: string[] = [];
    if (event.kind === "installed") delivered = Math.max(delivered, event.slot);
    if (event.kind === "chosen") {
      for (let slot = event.from; slot <= event.through; slot++) {
        if (slot === delivered + 1) deliveries.push(`${(delivered = slot)}: log/${slot}`);
      }
    }
    for (let what = votedValue(quorums, past, delivered + 1); what !== undefined;) {
      deliveries.push(`${(delivered += 1)}: ${what}`);
      what = votedValue(quorums, past, delivered + 1);
    }
    return deliveries;
  });
}

/** The value of a slot if it is chosen according to the votes of its highest ballot, or the leader of that ballot. */
function votedValue(quorums: QuorumSystem, past: readonly Event[], slot: number): string | undefined {
  const votes = past.flatMap((event) => (event.kind === "vote" && event.slot === slot ? [event] : []));
  const ballot = Math.max(...votes.map((vote) => vote.ballot));
  const voters = new Set(votes.filter((vote) => vote.ballot === ballot).map(({ node }) => node));
  if (!voters.has(ownNode)) return undefined;
  const word = past.flatMap((event) => {
    if (event.kind === "commit") return [event];
    return event.kind === "vote" && event.node === ownNode ? [{ ballot: event.ballot, through: event.commit }] : [];
  });
  const leader = Math.max(...word.map((each) => each.ballot));
  const through = Math.max(0, ...word.filter((each) => each.ballot === leader).map((each) => each.through));
  const committed = leader === ballot && slot <= through;
  return voters.size >= quorums.phase2 || committed ? `${ballot}/${slot}` : undefined;
}

const alphabet: readonly Event[] = [
  ...[1, 2].flatMap((ballot) =>
    [1, 2].flatMap((slot) => [
      ...[2, 3].map((node): Event => ({ kind: "vote", ballot, slot, node, commit: 0 })),
      ...[0, 1].map((commit): Event => ({ kind: "vote", ballot, slot, node: ownNode, commit })),
    ]),
  ),
  ...[1, 2].flatMap((ballot) => [1, 2].map((through): Event => ({ kind: "commit", ballot, through }))),
  { kind: "chosen", from: 1, through: 1 },
  { kind: "chosen", from: 1, through: 2 },
  { kind: "chosen", from: 2, through: 3 },
  { kind: "installed", slot: 1 },
];

function* histories(length: number): Generator<readonly Event[]> {
  if (length === 0) return yield [];
  for (const before of histories(length - 1)) for (const event of alphabet) yield [...before, event];
}

/** Compares learner and model for every history of this length. */
export function compareHistories(quorums: QuorumSystem, length: number): void {
  for (const history of histories(length)) {
    const role = new Learner(configurationOf(3, { quorums }), ownNode);
    const found = history.map((event) =>
      happen(role, event).deliver.map((each) => (each.kind === "chosen" ? `${each.slot}: ${text(each.value)}` : "")),
    );
    const wanted = expectedDeliveries(quorums, history);
    if (JSON.stringify(found) !== JSON.stringify(wanted)) expect(found, JSON.stringify(history)).toEqual(wanted);
  }
}
