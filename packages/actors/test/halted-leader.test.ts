import { expect, test } from "vitest";
import { HaltedLeader } from "../src/network/halted-leader.ts";

/** The seconds in which the node hands over. */
function handovers(node: HaltedLeader, seconds: number, state: string, halted: boolean): readonly number[] {
  return Array.from({ length: seconds }, (_, at) => at + 1).filter(() => node.look({ state }, { halted }));
}

test("a leader with a halted replica hands over less and less often, until its replica works again", () => {
  const node = new HaltedLeader();
  expect(handovers(node, 110, "leading", true)).toEqual([2, 5, 10, 19, 36, 69, 102]);
  expect(handovers(node, 50, "leading", false)).toEqual([]);
  expect(handovers(node, 3, "leading", true)).toEqual([2]);
});

test("a node with a halted replica hands over as soon as it is elected", () => {
  const node = new HaltedLeader();
  expect(handovers(node, 50, "following", true)).toEqual([]);
  expect(handovers(node, 1, "leading", true)).toEqual([1]);
});
