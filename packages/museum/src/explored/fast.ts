/**
 * Fast Paxos, small: three acceptors that vote for the requests of two clients, and two nodes that lead one after the other.
 */
import { addressOf, limits, roleOf, timing } from "@synod/protocol";
import * as fast from "@synod/protocol/internal/fast";
import { showValue } from "@synod/stage/internal";
import type { FastParts } from "@synod/world/protocols";
import { promise, take } from "./opening.ts";
import type { Arrival, HowFar, Posted, SmallCluster } from "./small-cluster.ts";
import { ToldToLead, toldToLead } from "./told-to-lead.ts";

/** A term has a fast ballot and one for the recovery from collisions. The last term has only the first. */
const usual = { ballots: 2, slots: 1, nodes: 3 };

/** How it begins. */
export const fastCases = {
  requests: "two clients ask all acceptors for different commands, and two nodes lead one after the other",
} as const;

/** Other beginnings, after which a known bug shows sooner. Links that `synod explore` has printed may name them, so they must stay. */
export const fastScenes = {
  "three-votes":
    "three of four acceptors have voted for one command, which is thereby chosen, and the fourth for the other",
} as const;

/** What happens before the exploration begins. */
const openings: Readonly<Partial<Record<string, readonly Arrival[]>>> = {
  "three-votes": [
    { kind: "Probe", to: addressOf("proposer", 1) },
    ...promise(1, 5, [1, 2, 3]),
    ...take("Any", 1, 5, [1, 2, 3, 4]),
    ...[1, 1, 1, 2].map((client, index) => {
      return { kind: "Request", to: addressOf("acceptor", index + 1), from: addressOf("client", client) };
    }),
  ],
};

const leaders = [1, 2];
/** All learners get the same votes, so one is enough. */
const learner = addressOf("learner", 1);
/** These parts are about time, and slots that were chosen before. */
const unused = [
  ...["Attendance", "Collisions", "LogKeeper", "PaceKeeper"],
  ...["Acceptor.#silentTicks", "Acceptor.#leader", "Election.#leaderships", "Election.#lastLed"],
];

/** @param replaced parts that are not the real ones */
export function smallFast(
  { ballots: terms = usual.ballots, slots = usual.slots, nodes: count = usual.nodes, crashes = true }: HowFar = {},
  replaced: Partial<FastParts> = {},
  begins = "requests",
): SmallCluster<fast.Message, fast.Entry, fast.Delivery> {
  const nodes = Array.from({ length: count }, (_, index) => index + 1);
  const acceptors = nodes.map((node) => addressOf("acceptor", node));
  const sound = fast.configurationOf(count, {
    // A leader that has filled its window waits before it lets acceptors vote for requests.
    limits: { ...limits, windowSlots: slots + 1 },
    // Time passes only until a node that is told to lead does so.
    timing: { ...timing, electionTicks: 1 },
  });
  const configuration = replaced.configuration?.(sound) ?? sound;
  const last = fast.firstBallot(terms, sound.recovery);
  const random = (): number => 0;
  const newProposer = replaced.proposer ?? ((...given) => new fast.Proposer(...given));
  const newAcceptor = replaced.acceptor ?? ((...given) => new fast.Acceptor(...given));
  const newLearner = replaced.learner ?? ((role) => role);
  return {
    protocol: "fast",
    layout: fast.layout,
    bounds: { leaders: leaders.length, acceptors: nodes.length, learners: 1, terms, slots },
    roles: [
      ...leaders.map((node) => ({
        address: addressOf("proposer", node),
        create: () => new ToldToLead(newProposer(configuration, node, random), acceptors, silent),
        ...{ part: "acts" as const, hasTimers: false },
      })),
      ...nodes.map((node) => ({
        address: addressOf("acceptor", node),
        create: () => newAcceptor(configuration, node),
        ...{ part: "answers" as const, hasTimers: false },
      })),
      {
        address: learner,
        create: () => newLearner(new fast.Learner(configuration, 1), configuration, 1),
        ...{ part: "learns" as const, hasTimers: false },
      },
    ],
    requests: [
      ...[1, 2].flatMap((client) => nodes.map((node) => requestOf(client, node))),
      // The proposer numbers terms like others number ballots.
      ...toldToLead(leaders, nodes.length, terms, (term) => fast.firstBallot(term, "coordinated")),
    ],
    opening: openings[begins] ?? [],
    crashes,
    allows: (message) =>
      !("ballot" in message && message.ballot > last) && !("slot" in message && message.slot > slots),
    // Heartbeats contain nothing new: no slot is known to be chosen.
    isLost: ({ to, message }) => message.kind === "Heartbeat" || (roleOf(to) === "proposer" && !matters(message, last)),
    unused,
    votesIn: ({ from, to, message }) =>
      message.kind === "Accepted" && to === learner
        ? [{ acceptor: from, slot: message.slot, ballot: message.ballot, value: showValue(message.value) }]
        : [],
    learnedIn: (delivery) =>
      delivery.kind === "chosen" ? { slot: delivery.slot, value: showValue(delivery.value) } : undefined,
    quorums: configuration.quorums,
    alike: acceptors.map((acceptor) => [acceptor]),
  };
}

/** The answer of an acceptor that hears no leader. */
function silent(round: number, promised: number): fast.Message {
  return { kind: "ProbeReply", round, promised, leaderSilent: true };
}

/** Whether a proposer does anything when it receives this message from an acceptor. */
function matters(message: fast.Message, last: number): boolean {
  switch (message.kind) {
    case "Accepted":
      // A leader acts on a collision in a fast ballot, unless the next ballot is beyond the limits.
      return fast.isFast(message.ballot) && message.ballot < last;
    case "Promised":
      // Acceptors vote in a ballot after a quorum has promised it, and further promises change nothing.
      return message.accepted.every(({ ballot }) => ballot < message.ballot);
    default:
      // Acceptors have the clients' requests already. A refusal only ends the only term of a leader.
      return message.kind === "Probe";
  }
}

function requestOf(client: number, node: number): Posted<fast.Message> {
  const command = Uint8Array.of("@".charCodeAt(0) + client);
  return {
    from: addressOf("client", client),
    to: addressOf("acceptor", node),
    message: { kind: "Request", sequence: 1, command },
  };
}
