/**
 * A small cluster with single-decree Paxos: two proposers that want different values, three acceptors, and a learner.
 */
import { addressOf, majority } from "@synod/protocol";
import * as basic from "@synod/protocol/basic";
import type { BasicParts } from "@synod/world/protocols";
import { showValue } from "@synod/stage/internal";
import type { HowFar, SmallCluster } from "./small-cluster.ts";

const proposers = [1, 2];
const acceptors = [1, 2, 3];
const learner = addressOf("learner", 1);

/** This can be explored within ten minutes on two slow cores. */
const usualBallots = 3;

/** How it begins. */
export const basicCases = {
  requests: "two clients ask for different values",
  question: "one client asks for a value, and a learner asks what was decided",
} as const;

/**
 * Odd ballots belong to proposer 1, even ones to proposer 2.
 *
 * @param replaced parts that are not the real ones
 */
export function smallBasic(
  begins: keyof typeof basicCases,
  { ballots = usualBallots, slots, crashes = true }: HowFar = {},
  replaced: Partial<BasicParts> = {},
): SmallCluster<basic.Message, basic.Entry, basic.Delivery> {
  if (slots !== undefined) throw new RangeError("basic chooses a single value, and has no slots");
  const sound = majority(acceptors.length);
  const quorums = replaced.quorums?.(sound) ?? sound;
  const newProposer = replaced.proposer ?? ((options) => new basic.Proposer(options));
  const newAcceptor = replaced.acceptor ?? ((options) => new basic.Acceptor(options));
  const newLearner = replaced.learner ?? ((options) => new basic.Learner(options));
  const shared = { proposers: proposers.length, quorums, retryTicks: 1 };
  // Time passes in any amount, so the shortest waits are enough.
  const delay = basic.fixedDelay(1);
  return {
    protocol: "basic",
    layout: basic.layout,
    bounds: { proposers: proposers.length, acceptors: acceptors.length, learners: 1, ballots },
    roles: [
      ...proposers.map((node) => ({
        address: addressOf("proposer", node),
        create: () => newProposer({ ...shared, node, delay }),
        ...{ part: "acts" as const, hasTimers: true },
      })),
      ...acceptors.map((node) => ({
        address: addressOf("acceptor", node),
        create: () => newAcceptor({ proposers: proposers.length, learners: [learner] }),
        ...{ part: "answers" as const, hasTimers: false },
      })),
      {
        address: learner,
        create: () => newLearner({ ...shared, tells: [], clients: [] }),
        part: "learns",
        hasTimers: false,
      },
    ],
    requests: [
      { from: addressOf("client", 1), to: addressOf("proposer", 1), message: requestFor("A") },
      begins === "requests"
        ? { from: addressOf("client", 2), to: addressOf("proposer", 2), message: requestFor("B") }
        : { from: learner, to: addressOf("proposer", 2), message: { kind: "Inquire" } },
    ],
    crashes,
    allows: (message) => !("ballot" in message) || message.ballot <= ballots,
    isLost: () => false,
    unused: [],
    votesIn: ({ from, message }) =>
      message.kind === "Accepted"
        ? [{ acceptor: from, slot: 0, ballot: message.ballot, value: showValue(message.value) }]
        : [],
    learnedIn: ({ value }) => ({ slot: 0, value: showValue(value) }),
    quorums,
    alike: acceptors.map((node) => [addressOf("acceptor", node)]),
  };
}

function requestFor(letter: string): basic.Message {
  return { kind: "Request", value: Uint8Array.of(letter.charCodeAt(0)) };
}
