/**
 * Changes of members that survive the leader that proposed them, or that other nodes know before the leader has counted
 * their votes.
 */
import { expect, test } from "vitest";
import { changed, encodeMembership, limits, majority, membershipOf } from "../../src/internal.ts";
import { configurationOf, Learner, Proposer, type Configuration } from "../../src/multi/index.ts";
import { configuration, replacing, vote } from "./reconfiguring.ts";
import { Script } from "./script.ts";
import { acceptor, flush, promised, sentKind, step, value } from "./stage.ts";

const few = { ...limits, windowSlots: 3 };

function scriptOf(configuration: Configuration, nodes?: readonly number[]): Script {
  return new Script(configuration, (node) => new Proposer(configuration, node, () => 0.15 * node), nodes);
}

test("a change is answered when the leader has counted its votes, even if the new members knew it before", () => {
  const role = replacing();
  vote(role, 1, [1, 2]);
  flush(role);
  // Slots 2 and 3 were chosen under an earlier leader, and nodes 1 and 2 have their values from other logs.
  for (const node of [1, 2]) step(role, acceptor(node), promised(1, 4, [], 3));
  for (const slot of [2, 3]) vote(role, slot, [1, 2]);
  expect(sentKind(flush(role), "Reconfigured")).toHaveLength(1);
});

test("a leader that finishes the change of an earlier leader continues to lead", () => {
  const script = scriptOf(configurationOf(1, { identities: 9, alphaSlots: 3, limits: few }), [1, 2]);
  script.ticks(60);
  // Node 1 restarts after it has accepted the new membership, and before any other node knows that.
  script.loses = ({ message }) => message.kind === "Accepted";
  script.tell("proposer", 1, { kind: "Reconfigure", sequence: 1, add: 2, remove: 0 });
  script.ticks(10);
  script.restart(1);
  // The vote for slot 3 takes a tick longer than that for slot 1, which holds the change.
  let isLate = true;
  script.loses = ({ message }) => isLate && message.kind === "Accepted" && message.slot === 3;
  const states = new Set<unknown>();
  for (let ticks = 0; ticks < 100; ticks++) {
    script.ticks(1);
    if (script.status("proposer", 1).commitPoint === 2) isLate = false;
    const { state } = script.status("proposer", 1);
    if (states.has("leading")) expect(state).toBe("leading");
    states.add(state);
  }
  expect(script.status("proposer", 1).members).toBe("1,2");
});

test("a learner counts votes for a slot only when it knows the members that choose it", () => {
  const next = changed(membershipOf([1, 2, 3], majority(3)), { add: 4, remove: 3 }, 9);
  if (typeof next === "string") throw new Error(next);
  const role = new Learner(configuration, 1);
  step(role, acceptor(1), { kind: "AcceptedValue", ballot: 1, slot: 5, commitPoint: 0, value: value("old") });
  step(role, acceptor(3), { kind: "Accepted", ballot: 1, slot: 5 });
  // The change in slot 1 governs from slot 4 on.
  const values = [encodeMembership(next), value("a"), value("b"), value("c")].map((each) => ({ value: each }));
  const did = step(role, acceptor(2), { kind: "Chosen", from: 1, values, trimmedThrough: 0 });
  expect(did.deliver).toHaveLength(4);
  expect(role.status()).toMatchObject({ delivered: 4, known: 4 });
});
