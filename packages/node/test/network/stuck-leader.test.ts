import { expect, test } from "vitest";
import { StuckLeader } from "../../src/network/stuck-leader.ts";

/** The seconds in which the node hands over. */
function handovers(node: StuckLeader, seconds: number, state: string, halted: boolean): readonly number[] {
  return Array.from({ length: seconds }, (_, at) => at + 1).filter(() => node.look({ state }, { halted }));
}

test("a leader with a halted replica hands over less and less often, until its replica works again", () => {
  const node = new StuckLeader();
  expect(handovers(node, 110, "leading", true)).toEqual([2, 5, 10, 19, 36, 69, 102]);
  expect(handovers(node, 50, "leading", false)).toEqual([]);
  expect(handovers(node, 3, "leading", true)).toEqual([2]);
});

test("a node with a halted replica hands over as soon as it is elected", () => {
  const node = new StuckLeader();
  expect(handovers(node, 50, "following", true)).toEqual([]);
  expect(handovers(node, 1, "leading", true)).toEqual([1]);
});

/** The seconds in which a leader hands over. `at` gives its commit point, and the status of its learner. */
function handoversBy(seconds: number, at: (second: number) => [number, object | undefined]): readonly number[] {
  const node = new StuckLeader();
  return Array.from({ length: seconds }, (_, index) => index + 1).filter((second) => {
    const [commitPoint, learner] = at(second);
    return node.look({ state: "leading", commitPoint }, learner);
  });
}

test.each([
  ["does not answer", () => [0, undefined], [6, 17, 38]],
  ["applies nothing that is chosen", () => [9, { delivered: 0 }], [7, 18, 39]],
  ["has stopped", () => [9, {}], [7, 18, 39]],
  ["is always a little behind", (second) => [10 * second, { delivered: second }], []],
  ["is busy for four seconds at a time", (second) => [second, second % 5 ? undefined : { delivered: second }], []],
  ["has nothing to do", () => [9, { delivered: 9 }], []],
])("a leader whose replica %s", (_, at, expected) => {
  expect(handoversBy(40, at)).toEqual(expected);
});
