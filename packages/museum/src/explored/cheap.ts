/**
 * Cheap Paxos, small: two mains, which lead one after the other, and an auxiliary. The rest is as in Multi-Paxos.
 */
import { addressOf, nodeOf, unchanged } from "@synod/protocol/internal";
import * as cheap from "@synod/protocol/cheap";
import type * as multi from "@synod/protocol/multi";
import type { CheapParts } from "@synod/world/protocols";
import { showValue } from "@synod/stage/internal";
import { smallMulti } from "./multi.ts";
import { promise, take } from "./opening.ts";
import type { Arrival, HowFar, SmallCluster } from "./small-cluster.ts";
import { tellingEntries, witness } from "./told-entries.ts";
import { ToldToLead, toldToLead } from "./told-to-lead.ts";

/** How it begins. */
export const cheapCases = {
  requests: "two mains lead one after the other, each with a request of its own, and an auxiliary helps",
} as const;

/** How it begins when a known bug is in the counting of votes, or needs many steps. */
export const cheapScenes = {
  "leaders-count": "only leaders count votes, and each tells the learner of its node what is chosen",
  "main-is-silent": "main 1 and the auxiliary have chosen slot 1 without main 2, and the auxiliary has voted in slot 2",
} as const;

const mains = [1, 2];
const auxiliary = 3;
const acceptors = [...mains, auxiliary].map((node) => addressOf("acceptor", node));

const leader = addressOf("proposer", 1);

/** What happens before the exploration begins. */
const openings: Readonly<Partial<Record<string, readonly Arrival[]>>> = {
  "main-is-silent": [
    { kind: "Probe", to: leader },
    ...promise(1, 1, [1, auxiliary]),
    { kind: "Request", to: leader },
    ...take("Accept", 1, 1, [1, auxiliary]),
    ...[1, auxiliary].map((node) => ({ kind: "Accepted", to: leader, from: addressOf("acceptor", node) })),
    { kind: "Request", to: leader },
    ...take("Accept", 1, 1, [auxiliary]),
  ],
};

/** @param replaced parts that are not the real ones */
export function smallCheap(
  howFar: HowFar = {},
  replaced: Partial<CheapParts> = {},
  begins = "requests",
): SmallCluster<multi.Message, multi.Entry, multi.Delivery> {
  const leadersCount = begins === "leaders-count";
  const newProposer =
    replaced.proposer ?? ((configuration, node, random) => new cheap.Proposer(configuration, node, random));
  const newAcceptor = replaced.acceptor ?? ((configuration, node) => new cheap.Acceptor(configuration, node));
  const cluster = smallMulti(
    { ...howFar, nodes: auxiliary },
    {
      configuration: ({ learning, limits }) =>
        cheap.configurationOf(mains.length, 1, { learning: leadersCount ? "distinguished" : learning, limits }),
      proposer: (configuration, node, random) =>
        new ToldToLead(newProposer(configuration, node, random), acceptors, silent),
      acceptor(configuration, node) {
        const role = newAcceptor(configuration, node);
        return leadersCount || node === auxiliary ? tellingEntries(role) : role;
      },
    },
  );
  const { ballots = 0, slots = 0 } = cluster.bounds;
  return {
    ...cluster,
    protocol: "cheap",
    bounds: { mains: mains.length, auxiliaries: 1, ballots, slots },
    roles: cluster.roles.filter(({ address }) => address !== addressOf("learner", auxiliary)),
    requests: [
      ...cluster.requests.filter(({ message }) => message.kind !== "TakeOver"),
      ...toldToLead(mains, acceptors.length, ballots, (ballot) => ballot),
    ],
    opening: openings[begins] ?? [],
    isLost: leadersCount ? ({ message }) => message.kind === "Heartbeat" : cluster.isLost,
    // The messages of an auxiliary lack the value for which it votes, and so do those for a leader.
    votesIn: (posted) => {
      const { from, to, message } = posted;
      if (to !== witness || message.kind !== "Accept") return cluster.votesIn(posted);
      return [{ acceptor: from, slot: message.slot, ballot: message.ballot, value: showValue(message.value) }];
    },
    // A learner that hears only from its own node differs from the others.
    alike: leadersCount ? [] : cluster.alike.filter(([first = 0]) => nodeOf(first) !== auxiliary),
  };
}

/** The answer of an acceptor that hears no leader. */
function silent(round: number, promised: number): multi.Message {
  return { kind: "ProbeReply", round, promised, leaderSilent: true, chosenThrough: 0, memberships: unchanged };
}
