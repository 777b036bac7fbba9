/** Changes of the view while messages are slow, or get through in one direction only. */
import { expect, test } from "vitest";
import { nodeOf } from "../../src/index.ts";
import { configurationOf } from "../../src/derecho/index.ts";
import { Group } from "./group.ts";

const { electionTicks } = configurationOf(3).timing;

/** Returns a function that lets time pass, in which each message between two nodes takes `delayTicks`. */
function slowed(group: Group, delayTicks: number): (ticks: number) => void {
  const arrivals = new WeakMap<object, number>();
  let now = 0;
  return (ticks) => {
    for (const end = now + ticks; now < end; now++) {
      for (const address of group.addresses) group.act(address, (member, out) => member.tick(out));
      group.run((sent) => {
        if (!arrivals.has(sent)) arrivals.set(sent, sent.from === sent.to ? now : now + delayTicks);
        return (arrivals.get(sent) ?? 0) <= now;
      });
    }
  };
}

test("a view lasts although a round trip takes longer than a member may be silent", () => {
  const group = new Group(3);
  const pass = slowed(group, 0.6 * electionTicks);
  pass(4 * electionTicks);
  group.kill(3);
  pass(20 * electionTicks);
  expect(group.status(1)).toMatchObject({ state: "member", members: "1,2", membership: 2 });
  group.start(3);
  pass(30 * electionTicks);
  expect(group.status(1)).toMatchObject({ state: "member", members: "1,2,3", membership: 3 });
  group.send(1, "a");
  pass(4 * electionTicks);
  expect([...group.delivered.values()]).toEqual([["a"], ["a"], ["a"]]);
});

test.each([1, 2, 3])("member %i, which receives nothing, begins only one ballot", (deaf) => {
  const group = new Group(3);
  group.ticks(1);
  const ballots = new Set<number>();
  group.loses = ({ from, to, message }) => {
    if (nodeOf(from) === deaf && message.kind === "Row" && message.promised > 0) ballots.add(message.promised);
    return nodeOf(to) === deaf && nodeOf(from) !== deaf;
  };
  // It suspects the others, they wait for its ballot, and then one of theirs waits for it.
  group.ticks((1 + 4 + 1) * electionTicks + 2);
  expect(group.status((deaf % 3) + 1)).toMatchObject({ state: "member", membership: 2 });
  group.ticks(10 * electionTicks);
  expect(ballots.size).toBe(1);
});

test("a member that never learns of the next view is removed from it", () => {
  const group = new Group(5);
  group.ticks(1);
  group.kill(5);
  group.loses = ({ from, to, message }) =>
    nodeOf(to) === 4 && from !== to && (message.kind === "View" || (message.kind === "Row" && message.accepted > 0));
  group.ticks(12 * electionTicks);
  expect(group.status(1)).toMatchObject({ state: "member", members: "1,2,3", membership: 3 });
});
