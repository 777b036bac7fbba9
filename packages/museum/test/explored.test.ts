import { addressOf, encodeMembership, majority, membershipOf } from "@synod/protocol/internal";
import { expect, test } from "vitest";
import {
  bugsFound,
  chosenBy,
  exhibits,
  exploredProtocols,
  limitsOf,
  readStepLink,
  smallMembers,
  writeStepLink,
  type Explored,
} from "../src/internal.ts";
import { smallCommit } from "../src/explored/commit.ts";
import { smallTwoPhase } from "../src/explored/two-phase.ts";

test("each known bug of an explored protocol is one that an exploration finds, or has a reason why not", () => {
  for (const { name, simulation } of exhibits.filter((each) => exploredProtocols.includes(each.simulation.name))) {
    const limits = () => limitsOf({ kind: "exhibit", name });
    if (name in bugsFound) expect(limits, `${simulation.name}: ${name}`).not.toThrow();
    else expect(limits, `${simulation.name}: ${name}`).toThrow(/cannot show/);
  }
  const names = new Set(exhibits.map(({ name }) => name));
  expect(Object.keys(bugsFound).filter((name) => !names.has(name))).toEqual([]);
});

test("the outcome of a transaction that one role reports is final", () => {
  const decision = {
    ...{ from: addressOf("participant", 1), to: addressOf("client", 1) },
    message: { kind: "Decision", transaction: 1, committed: false } as const,
  };
  for (const { votesIn, quorums } of [smallCommit(), smallTwoPhase()]) {
    expect(chosenBy(votesIn(decision), quorums)).toEqual([{ slot: 0, ballot: 0, value: "aborted" }]);
  }
});

test("the votes of new members count only after the change of members is chosen", () => {
  const { votesIn, quorums, membersOf } = smallMembers();
  const votesFor = (slot: number, value: Uint8Array, nodes: readonly number[]) =>
    nodes.flatMap((node) => {
      const from = addressOf("acceptor", node);
      const message = { kind: "AcceptedValue", ballot: 2, slot, commitPoint: 0, value } as const;
      return votesIn({ from, to: addressOf("learner", node), message });
    });
  const change = encodeMembership(membershipOf([1, 2, 4], majority(3), { number: 1 }));
  const inSlot1 = votesFor(1, change, [2, 3]);
  const inSlot2 = votesFor(2, Uint8Array.of(65), [2, 4]);
  const slots = (votes: typeof inSlot1) => chosenBy(votes, quorums, membersOf).map(({ slot }) => slot);
  expect(slots(inSlot2)).toEqual([]);
  expect(slots([...inSlot2, ...inSlot1])).toEqual([1, 2]);
  expect(slots([...votesFor(2, Uint8Array.of(65), [2, 3]), ...inSlot1])).toEqual([1]);
});

test("a link of steps has the limits of its cluster, and may lack them", () => {
  const explored: Explored = {
    ...{ target: { kind: "protocol", name: "multi" }, begins: "requests", ballots: 5 },
    steps: [{ act: "deliver", message: 1 }],
  };
  expect(writeStepLink(explored)).toBe("explored/protocol-multi/requests/ballots-5/1");
  expect(readStepLink(writeStepLink(explored))).toEqual(explored);
  expect(readStepLink("explored/protocol-multi/requests/1")).toEqual({ ...explored, ballots: undefined });
});
