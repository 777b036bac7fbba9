/** An acceptor that has lost votes with its disk. `acceptor-states.long.ts` compares acceptors with a model. */
import { expect, test } from "vitest";
import { unchanged } from "../../src/internal.ts";
import { Acceptor, asEntry, configurationOf, slotOf, type Message } from "../../src/multi/index.ts";
import { accept, acceptor, chosen, heartbeat, learner, prepare, proposer, sent, sentKind, step } from "./stage.ts";

test("an acceptor that has lost votes continues to vote, but promises only when those slots are known to be chosen", () => {
  const role = new Acceptor(configurationOf(3), 2);
  role.restore({ kind: "Prepare", ballot: 1, from: 1 });
  // Its votes for slots 1 to 3 are damaged, so it no longer knows the chosen values of slots 1 to 4.
  expect(role.lost(3)).toBe(true);
  role.restore({ kind: "Trim", slot: 0, memberships: unchanged });
  role.restore({ kind: "Prepare", ballot: 4, from: 5 });
  expect(role).toMatchObject({ lacks: true });
  expect(role.status()).toMatchObject({ ballot: 4, chosenThrough: 0 });

  expect(sentKind(step(role, proposer(3), prepare(3, 1)), "Rejected")).toMatchObject([{ promised: 4 }]);
  expect(sentKind(step(role, proposer(1), accept(4, 5, "E")), "Accepted")).not.toEqual([]);
  expect(step(role, proposer(2), prepare(5, 1))).toMatchObject({ persist: [], sendAfterPersist: [] });
  step(role, acceptor(1), chosen(1, ["A", "B", "C"]));
  expect(step(role, proposer(2), prepare(5, 1))).toMatchObject({ persist: [], sendAfterPersist: [] });
  step(role, acceptor(1), chosen(4, ["D"]));
  expect(sentKind(step(role, proposer(2), prepare(5, 1)), "Promised")).toMatchObject([
    { ballot: 5, chosenThrough: 4, accepted: [{ slot: 5, ballot: 4 }] },
  ]);
});

test("an acceptor does not need lost votes that a snapshot covers, and stops if it does not know which votes are lost", () => {
  const role = new Acceptor(configurationOf(3), 2);
  expect(role.lost(3)).toBe(true);
  role.restore({ kind: "Trim", slot: 3, memberships: unchanged });
  role.restore({ kind: "Prepare", ballot: 4, from: 4 });
  expect(role.lacks).toBe(false);
  expect(sentKind(step(role, proposer(2), prepare(5, 1)), "Promised")).toMatchObject([{ chosenThrough: 3 }]);
  expect(new Acceptor(configurationOf(3), 2).lost(undefined)).toBe(false);
});

test("an acceptor tells its learner what is chosen, and does not answer a heartbeat that only says this", () => {
  const role = new Acceptor(configurationOf(3), 2);
  step(role, proposer(1), accept(1, 1, "A"));
  expect(sent(step(role, proposer(1), heartbeat(1, 1, 0)))).toMatchObject([
    { to: learner(2), message: { kind: "Learned", slot: 1 } },
  ]);
  expect(sentKind(step(role, proposer(1), heartbeat(1, 1, 1)), "HeartbeatAck")).toHaveLength(1);
});

test("if every learner counts votes, an acceptor sends them all its vote, and the value only once to its own learner", () => {
  const role = new Acceptor(configurationOf(3, { learning: "every" }), 2);
  const vote = (): readonly unknown[] =>
    step(role, proposer(1), accept(1, 1, "A")).sendAfterPersist.map(({ to, message }) => [to, message.kind]);
  const votes = [proposer(1), learner(1), learner(3)].map((to) => [to, "Accepted"]);
  expect(vote()).toEqual(expect.arrayContaining([...votes, [learner(2), "AcceptedValue"]]));
  expect(vote()).toEqual(votes);
});

test("an entry belongs to the last slot of its values, and an entry without values to none", () => {
  const entries: readonly Message[] = [
    accept(1, 7, "A"),
    chosen(3, ["A", "B"]),
    prepare(4, 9),
    { kind: "Trim", slot: 5, memberships: unchanged },
  ];
  expect(entries.map((entry) => slotOf(asEntry(entry)))).toEqual([7, 4, 0, 0]);
  expect(() => asEntry(heartbeat(1, 1))).toThrow("expected Prepare, Accept, Chosen or Trim in the log, got Heartbeat");
});

test("the learner of an acceptor's node gets the log in short pages, and other nodes in long ones", () => {
  const role = new Acceptor(configurationOf(3), 2);
  const value = "x".repeat(100_000);
  for (let slot = 2; slot <= 20; slot++) step(role, proposer(1), accept(1, slot, value, slot));
  const pageFor = (from: number, message: Message) => sentKind(step(role, from, message), "Chosen")[0]?.values.length;
  expect(pageFor(learner(2), chosen(1, ["forwarded"]))).toBe(2);
  expect(pageFor(learner(2), { kind: "CatchUp", from: 2 })).toBe(2);
  expect(pageFor(learner(3), { kind: "CatchUp", from: 2 })).toBe(19);
});
