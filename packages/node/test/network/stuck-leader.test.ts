import { expect, test } from "vitest";
import { StuckLeader } from "../../src/network/stuck-leader.ts";

/** The seconds in which a leader hands over. `at` gives the status of its learner, and the slot that node 2 reports, if any. */
function handovers(seconds: number, at, state = "leading"): readonly number[] {
  const node = new StuckLeader();
  return Array.from({ length: seconds }, (_, index) => index + 1).filter((second) => {
    const [learner, other] = at(second);
    if (other !== undefined) node.working.set(2, other);
    return node.look({ state, commitPoint: 99 }, learner) === 2;
  });
}

test.each([
  ["does not answer", () => [undefined, 99], [6, 17, 38]],
  ["applies nothing that is chosen", () => [{ delivered: 0 }, 99], [6, 17, 38]],
  ["has stopped", () => [{}, 99], [6, 17, 38]],
  ["has halted", () => [{ delivered: 99, halted: true }, 99], [2, 5, 10, 19, 36]],
  ["has halted, like all others", () => [{ delivered: 99, halted: true }, undefined], []],
  ["is busy like all others, and a little longer", (second) => [undefined, second > 35 ? 99 : undefined], []],
  ["is stuck, but ahead of the others", () => [{ delivered: 50 }, 49], []],
  ["is behind, but makes progress", (second) => [{ delivered: second }, 99], []],
  ["is busy for four seconds at a time", (second) => [second % 5 ? undefined : { delivered: second }, 99], []],
  ["has nothing to do", () => [{ delivered: 99 }, 99], []],
])("a leader whose replica %s", (_, at, expected) => {
  expect(handovers(40, at)).toEqual(expected);
});

test("a follower hands nothing over", () => {
  expect(handovers(40, () => [undefined, 99], "following")).toEqual([]);
});

test("the node with the most slots takes over", () => {
  const node = new StuckLeader();
  const look = () => {
    node.working.set(2, 7).set(3, 9).set(4, 8);
    return node.look({ state: "leading" }, { halted: true });
  };
  expect([look(), look()]).toEqual([undefined, 3]);
});
