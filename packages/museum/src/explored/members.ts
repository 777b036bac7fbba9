/**
 * Multi-Paxos, small, during a change of members: node 4 takes the place of node 3. The change is in slot 1, and the new members
 * choose the last slot.
 */
import { addressOf, isMembershipValue, limits, roleOf, timing } from "@synod/protocol/internal";
import * as multi from "@synod/protocol/multi";
import { showValue } from "@synod/stage/internal";
import type { MultiParts } from "@synod/world/protocols";
import { leadershipOf, leads } from "./multi.ts";
import { promise, take } from "./opening.ts";
import type { Arrival, HowFar, SmallCluster } from "./small-cluster.ts";

export const membersCases = {
  "new-members": "node 2 leads, and proposes that node 4 takes the place of node 3; node 1 leads after it",
} as const;

/** How it begins when a known bug needs slots between the change and its effect. */
export const membersScenes = {
  "change-of-members":
    "node 4 has replaced node 3, which node 1 does not know yet, and node 1 leads while node 2 still does",
} as const;

const oldMembers = [1, 2, 3];
const newMembers = [1, 2, 4];
/** The value of slot 1. */
const theChange = "the new members";
const candidates = [1, 2];
const nodes = [1, 2, 3, 4];
const usualBallots = 5;

const leader = addressOf("proposer", 2);
const admin = addressOf("client", 3);

/** Node 2 leads, and an administrator replaces node 3 by node 4. The leader proposes the new members in slot 1. */
const change: readonly Arrival[] = [
  ...leads(2, 2, [1, 2]),
  { kind: "Reconfigure", to: leader },
  { kind: "tick", to: leader },
  ...answers("Heartbeat", "HeartbeatAck", [4]),
  ...answers("Heartbeat", "HeartbeatAck", [1, 2]),
];

interface Scene {
  readonly opening: readonly Arrival[];
  /** The change is in force so many slots after its own. */
  readonly alphaSlots: number;
}

const scenes: Readonly<Record<string, Scene>> = {
  "new-members": { opening: change, alphaSlots: 1 },
  "change-of-members": {
    opening: [
      ...change,
      // The request waits for slot 2.
      { kind: "Request", to: leader },
      ...answers("Accept", "Accepted", [1, 2]),
      // Acceptor 1 learns that the change is chosen, and nothing more.
      { kind: "tick", to: leader },
      ...take("Heartbeat", 2, 2, [1]),
      ...answers("Accept", "Accepted", [2, 3]),
      ...promise(2, 2, [2, 4]).map((arrival) => ({ ...arrival, isOptional: true })),
      { kind: "Request", to: leader },
      ...take("Accept", 2, 2, [2, 4]),
    ],
    alphaSlots: 2,
  },
};

function answers(asked: string, answer: string, acceptors: readonly number[]): readonly Arrival[] {
  return acceptors.flatMap((each) => [
    ...take(asked, 2, 2, [each]),
    { kind: answer, to: leader, from: addressOf("acceptor", each) },
  ]);
}

/**
 * These parts are about time, reads, transfers of leadership, further changes and the receivers of heartbeats, or repeat what
 * other parts say.
 */
const unused = [
  ...[
    "Attendance",
    "Audience",
    "CatchingUp",
    "HeartbeatTimer",
    "LogKeeper",
    "OwnDisk",
    "PendingReads",
    "RemovalNotices",
  ],
  ...["Sources", "Transfers", "AcceptorMemberships", "Memberships.#bytes", "Members.changing", "Members.#leader"],
  ...["Handover.#isOver", "Handover.#askers", "LastingKnowledge.#through"],
  ...["Election.#leaderships", "Election.#lastLed", "Acceptor.#silentTicks"],
];

/** @param replaced parts that are not the real ones */
export function smallMembers(
  { ballots = usualBallots, crashes = true }: HowFar = {},
  replaced: Partial<MultiParts> = {},
  begins = "new-members",
): SmallCluster<multi.Message, multi.Entry, multi.Delivery> {
  const { opening, alphaSlots } = scenes[begins] ?? { opening: [], alphaSlots: 1 };
  const slots = 1 + alphaSlots;
  const sound = multi.configurationOf(oldMembers.length, {
    learning: "every",
    identities: nodes.length,
    alphaSlots,
    limits: { ...limits, windowSlots: 1, queueBytes: 1, batchBytes: 1 },
    timing: { ...timing, heartbeatTicks: 1 },
  });
  const configuration = replaced.configuration?.(sound) ?? sound;
  const random = (): number => 0;
  const clock = (): number => 0;
  const newProposer = replaced.proposer ?? ((...given) => new multi.Proposer(given[0], given[1], given[2]));
  const newAcceptor = replaced.acceptor ?? ((...given) => new multi.Acceptor(given[0], given[1]));
  return {
    protocol: "multi",
    layout: multi.layout,
    bounds: { proposers: candidates.length, acceptors: nodes.length, ballots, slots },
    roles: [
      ...candidates.map((node) => ({
        address: addressOf("proposer", node),
        create: () => newProposer(configuration, node, random, clock),
        ...{ part: "acts" as const, hasTimers: false },
      })),
      ...nodes.map((node) => ({
        address: addressOf("acceptor", node),
        create: () => newAcceptor(configuration, node, clock),
        ...{ part: "answers" as const, hasTimers: false },
      })),
    ],
    requests: candidates.flatMap((node) => leadershipOf(node, ballots, nodes.length)),
    earlierRequests: [{ from: admin, to: leader, message: { kind: "Reconfigure", sequence: 1, add: 4, remove: 3 } }],
    opening,
    crashes,
    allows: (message) =>
      !("ballot" in message && message.ballot > ballots) && !(message.kind === "Accept" && message.slot > slots),
    // Acceptors receive only the heartbeats that tell them of chosen slots. Nobody needs the answers.
    isLost: ({ to, message }) =>
      message.kind === "HeartbeatAck" ||
      (message.kind === "Heartbeat" && (message.commitPoint === 0 || roleOf(to) === "proposer")) ||
      (message.kind === "Accepted" && message.slot === slots),
    unused,
    votesIn({ from, message }) {
      if (message.kind !== "AcceptedValue") return [];
      const { slot, ballot, value } = message;
      return [{ acceptor: from, slot, ballot, value: isMembershipValue(value) ? theChange : showValue(value) }];
    },
    membersOf(slot, chosen) {
      if (slot <= alphaSlots) return oldMembers;
      const first = chosen.find((each) => each.slot === 1);
      return first === undefined ? [] : first.value === theChange ? newMembers : oldMembers;
    },
    learnedIn: () => undefined,
    quorums: configuration.quorums,
    alike: [],
  };
}
