/**
 * Multi-Paxos, small: three nodes, of which two try to lead, and a client at each of these two.
 */
import { addressOf, ballotOwner, limits, roleOf, type Ballot } from "@synod/protocol";
import * as multi from "@synod/protocol/multi";
import { showValue } from "@synod/stage/internal";
import type { MultiParts } from "@synod/world/protocols";
import { promise, take } from "./opening.ts";
import type { Arrival, HowFar, Posted, SmallCluster } from "./small-cluster.ts";

/** The default limits. They must not change, because links of steps lack those that are equal to the defaults. */
const usual = { ballots: 4, slots: 1, nodes: 3 };

/** How it begins. */
export const multiCases = {
  requests: "two nodes lead one after the other, each with a request of its own",
} as const;

/** Other beginnings, after which a known bug shows sooner. Links that `synod explore` has printed may name them, so they must stay. */
export const multiScenes = {
  "two-leaders": "node 2 leads with ballot 2, and node 1, unknown to it, with ballot 4",
  "same-value-again":
    "node 2 leads with ballot 2, and acceptor 1 has its value; node 1 leads with ballot 4, and proposes this value again",
  "all-of-five": "node 1 leads with ballot 6, and nodes 1, 3 and 5 have chosen its value",
} as const;

/** What happens before the exploration begins. */
const openings: Readonly<Partial<Record<string, readonly Arrival[]>>> = {
  "two-leaders": [...leads(2, 2, [1, 2]), ...leads(1, 4, [1, 3])],
  "same-value-again": [...leads(2, 2, [1, 2]), ...requests(2), ...take("Accept", 2, 2, [1]), ...leads(1, 4, [1, 3])],
  "all-of-five": [...leads(1, 6, [1, 3, 5]), ...requests(1), ...take("Accept", 1, 6, [1, 3, 5])],
};

const candidates = [1, 2];
/** These parts are about time, changes of members, reads and transfers of leadership, none of which happen here. */
const unused = [
  ...[
    "Attendance",
    "CatchingUp",
    "RemovalNotices",
    "Handover",
    "LogKeeper",
    "OwnDisk",
    "PendingReads",
    "Sources",
    "Transfers",
  ],
  ...[
    "AcceptorMemberships",
    "Audience",
    "Memberships",
    "KnownMemberships",
    "Members.governing",
    "Members.#leader",
    "Object.membership",
  ],
  ...["Election.#leaderships", "Election.#lastLed", "Acceptor.#silentTicks"],
];

/**
 * Ballots 1, 4 and 7 belong to node 1, and 2, 5 and 8 to node 2.
 *
 * @param replaced parts that are not the real ones
 */
export function smallMulti(
  { ballots = usual.ballots, slots = usual.slots, nodes: count = usual.nodes, crashes = true, apart = [] }: HowFar = {},
  replaced: Partial<MultiParts> = {},
  begins = "requests",
): SmallCluster<multi.Message, multi.Entry, multi.Delivery> {
  const nodes = Array.from({ length: count }, (_, index) => index + 1);
  const sound = multi.configurationOf(count, {
    // All learners receive all votes, so the nodes are interchangeable. With fewer votes, learners would learn less.
    learning: "every",
    // A request has one byte, and a leader queues only one byte. So no slot contains two requests.
    limits: { ...limits, windowSlots: slots, queueBytes: 1, batchBytes: 1 },
  });
  const configuration = replaced.configuration?.(sound) ?? sound;
  const random = (): number => 0;
  const clock = (): number => 0;
  const newProposer = replaced.proposer ?? ((...given) => new multi.Proposer(given[0], given[1], given[2]));
  const newAcceptor = replaced.acceptor ?? ((...given) => new multi.Acceptor(given[0], given[1]));
  const newLearner = replaced.learner ?? ((learner) => learner);
  return {
    protocol: "multi",
    layout: multi.layout,
    bounds: { proposers: candidates.length, acceptors: nodes.length, learners: nodes.length, ballots, slots },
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
      ...nodes.map((node) => ({
        address: addressOf("learner", node),
        create: () => newLearner(new multi.Learner(configuration, node), configuration, node, clock),
        ...{ part: "learns" as const, hasTimers: false },
      })),
    ],
    requests: [
      ...candidates.flatMap((node) => leadershipOf(node, ballots, count)),
      ...nodes.flatMap((node) => fetchesOf(node, nodes)),
    ],
    opening: openings[begins] ?? [],
    crashes,
    allows: (message) =>
      !("ballot" in message && message.ballot > ballots) && !(message.kind === "Accept" && message.slot > slots),
    // Heartbeats are lost, so nodes can lead without knowing of each other. Accepts contain the commit point instead. Leaders
    // need no votes for the last slot, because no later Accept contains its commit point.
    isLost: ({ to, message }) =>
      message.kind === "Heartbeat" ||
      (message.kind === "Accepted" && message.slot === slots && roleOf(to) === "proposer"),
    unused,
    votesIn: ({ from, message }) =>
      message.kind === "AcceptedValue"
        ? [{ acceptor: from, slot: message.slot, ballot: message.ballot, value: showValue(message.value) }]
        : [],
    learnedIn: (delivery) =>
      delivery.kind === "chosen" ? { slot: delivery.slot, value: showValue(delivery.value) } : undefined,
    quorums: configuration.quorums,
    alike: nodes
      .filter((node) => !apart.includes(node))
      .map((node) => [addressOf("acceptor", node), addressOf("learner", node)]),
  };
}

/** A node leads with the promises of these acceptors. */
export function leads(node: number, ballot: Ballot, acceptors: readonly number[]): readonly Arrival[] {
  const order = { kind: "TakeOver", to: addressOf("proposer", node), ballot: ballot - 1 };
  return [order, ...promise(node, ballot, acceptors)];
}

/** A leader gets its client's request. */
function requests(node: number): readonly Arrival[] {
  return [{ kind: "Request", to: addressOf("proposer", node) }];
}

/** The messages that a node needs to lead: a request of a client, and the order to take over. */
export function leadershipOf(node: number, highest: number, nodes: number): readonly Posted<multi.Message>[] {
  const to = addressOf("proposer", node);
  return [
    {
      ...{ from: addressOf("client", node), to },
      message: { kind: "Request", sequence: 1, command: Uint8Array.of("@".charCodeAt(0) + node) },
    },
    // It may try to lead at any time: safety never depends on how a node decides that.
    ...ballotsOf(node, highest, nodes).map((ballot): Posted<multi.Message> => {
      const from = addressOf("proposer", node === 1 ? 2 : 1);
      return { from, to, message: { kind: "TakeOver", ballot: ballot - 1 } };
    }),
  ];
}

/** A learner that has missed values asks each acceptor for the chosen ones. */
function fetchesOf(node: number, nodes: readonly number[]): readonly Posted<multi.Message>[] {
  const from = addressOf("learner", node);
  return nodes.map((other) => ({ from, to: addressOf("acceptor", other), message: { kind: "CatchUp", from: 1 } }));
}

/**
 * The ballots of a node, from 2 to the highest one. Ballot 1 cannot be the result of a transfer, because there was no
 * leader before.
 */
function ballotsOf(node: number, highest: number, nodes: number): readonly number[] {
  const all = Array.from({ length: highest - 1 }, (_, index) => index + 2);
  return all.filter((ballot) => ballotOwner(ballot, nodes) === node);
}
