/**
 * Generalized Paxos, small: three acceptors that add the commands of two clients to their histories, and two nodes that lead one
 * after the other. The order of the commands matters, so each place of a history is like a slot.
 */
import { addressOf, limits, roleOf, timing } from "@synod/protocol";
import * as generalized from "@synod/protocol/internal/generalized";
import { showValue } from "@synod/stage/internal";
import type { GeneralizedParts } from "@synod/world/protocols";
import { promise, take } from "./opening.ts";
import type { Arrival, HowFar, SmallCluster, Vote } from "./small-cluster.ts";
import { tellingEntries, witness } from "./told-entries.ts";
import { ToldToLead, toldToLead } from "./told-to-lead.ts";

/** With three acceptors, two votes are enough, and a leader needs the promises of all. */
const usual = { ballots: 2, nodes: 3 };

/** How it begins. */
export const generalizedCases = {
  requests: "two clients ask all acceptors for different commands, and two nodes lead one after the other",
} as const;

/** How it begins when a known bug needs a learner, or many steps. */
export const generalizedScenes = {
  learner: "a client asks all acceptors for a command, and a learner counts their votes",
  "two-orders": "two acceptors have added A, which is thereby chosen, and the third one B and then A",
} as const;

/** What happens before the exploration begins. */
const openings: Readonly<Partial<Record<string, readonly Arrival[]>>> = {
  "two-orders": [
    { kind: "Probe", to: addressOf("proposer", 1) },
    ...promise(1, 1, [1, 2, 3]),
    ...take("Accept", 1, 1, [1, 2, 3]),
    ...requestsOf([1, 1], [1, 2], [2, 3], [1, 3]),
  ],
};

/** Requests of clients arrive at acceptors. */
function requestsOf(...pairs: readonly (readonly [client: number, acceptor: number])[]): readonly Arrival[] {
  return pairs.map(([client, acceptor]) => {
    return { kind: "Request", to: addressOf("acceptor", acceptor), from: addressOf("client", client) };
  });
}

/** These parts are about time, and instances that are closed. */
const unused = [
  ...["Attendance", "LogKeeper", "PaceKeeper"],
  ...["Acceptor.#silentTicks", "Election.#leaderships", "Election.#lastLed", "Leadership.#preparation"],
];

/** @param replaced parts that are not the real ones */
export function smallGeneralized(
  { ballots = usual.ballots, slots, nodes: count = usual.nodes, crashes = true }: HowFar = {},
  replaced: Partial<GeneralizedParts> = {},
  begins = "requests",
): SmallCluster<generalized.Message, generalized.Entry, generalized.Delivery> {
  if (slots !== undefined) throw new RangeError("generalized has histories of two commands here, and no slots");
  // A learner has a state for each combination of reported histories, so it has only one command to learn.
  const learns = begins === "learner";
  const [clients, leaders] = learns
    ? [[1], [1]]
    : [
        [1, 2],
        [1, 2],
      ];
  const nodes = Array.from({ length: count }, (_, index) => index + 1);
  const acceptors = nodes.map((node) => addressOf("acceptor", node));
  const sound = generalized.configurationOf(count, {
    ...(count === usual.nodes ? { quorums: generalized.fastQuorums(count, 3, 2) } : {}),
    limits,
    // Time passes only until a node that is told to lead does so.
    timing: { ...timing, electionTicks: 1 },
  });
  const configuration = replaced.configuration?.(sound) ?? sound;
  const interference = generalized.everything;
  const newProposer = replaced.proposer ?? ((...given) => new generalized.Proposer(...given));
  const newAcceptor = replaced.acceptor ?? ((...given) => new generalized.Acceptor(...given));
  const newLearner = replaced.learner ?? ((role) => role);
  const learner = {
    address: addressOf("learner", 1),
    create: () => newLearner(new generalized.Learner(configuration, interference, 1), configuration, 1),
    ...{ part: "learns" as const, hasTimers: false },
  };
  return {
    protocol: "generalized",
    layout: generalized.layout,
    bounds: {
      ...{ leaders: leaders.length, acceptors: count, ...(learns ? { learners: 1 } : {}) },
      ...{ ballots, commands: clients.length },
    },
    roles: [
      ...leaders.map((node) => ({
        address: addressOf("proposer", node),
        create: () =>
          new ToldToLead(
            newProposer(configuration, interference, node, () => 0),
            acceptors,
            silent,
          ),
        ...{ part: "acts" as const, hasTimers: false },
      })),
      ...nodes.map((node) => ({
        address: addressOf("acceptor", node),
        create: () => tellingEntries(newAcceptor(configuration, node)),
        ...{ part: "answers" as const, hasTimers: false },
      })),
      ...(learns ? [learner] : []),
    ],
    requests: [
      ...clients.flatMap((client) =>
        acceptors.map((to) => ({
          ...{ from: addressOf("client", client), to },
          message: { kind: "Request", sequence: 1, command: Uint8Array.of("@".charCodeAt(0) + client) } as const,
        })),
      ),
      ...toldToLead(leaders, count, ballots, (ballot) => ballot),
    ],
    opening: openings[begins] ?? [],
    crashes,
    allows: (message) => !("ballot" in message && message.ballot > ballots),
    // Heartbeats contain nothing new: no instance is closed. Leaders count votes only to begin a further ballot.
    // They have their promises before any acceptor votes in their ballot.
    isLost: ({ to, message }) =>
      message.kind === "Heartbeat" ||
      (message.kind === "Accepted" && roleOf(to) === "proposer" && message.ballot + count > ballots) ||
      (message.kind === "Promised" && message.accepted.some(({ ballot }) => ballot === message.ballot)),
    unused,
    votesIn: ({ from, to, message }) => (to === witness ? votesOf(from, message) : []),
    learnedIn: (delivery) =>
      delivery.kind === "chosen" ? { slot: delivery.slot, value: showValue(delivery.value) } : undefined,
    quorums: configuration.quorums,
    alike: acceptors.map((acceptor) => [acceptor]),
  };
}

/** The commands that an acceptor has put into its history, each in its place. */
function votesOf(acceptor: number, entry: generalized.Message): readonly Vote[] {
  if (entry.kind !== "Accept" && entry.kind !== "Accepted") return [];
  const { ballot, slot } = entry;
  const [first, commands] = entry.kind === "Accept" ? [slot, entry.history] : [slot + entry.from, entry.commands];
  return commands.map(({ command }, index) => ({ acceptor, slot: first + index, ballot, value: showValue(command) }));
}

/** The answer of an acceptor that hears no leader. */
function silent(round: number, promised: number): generalized.Message {
  return { kind: "ProbeReply", round, promised, leaderSilent: true };
}
