import { expect, test } from "vitest";
import { MajorityWatch } from "../../src/network/majority.ts";

test("a majority is new at first, and one that has worked counts as lost only after some seconds", () => {
  let has = false;
  const watch = new MajorityWatch(() => has);
  const after = (seconds: number, hasMajority: boolean) => {
    has = hasMajority;
    for (let second = 0; second < seconds; second++) watch.tick();
    return watch.majority;
  };
  expect([after(60, false), after(3, true), after(0, false)]).toEqual(["none", "new", "none"]);
  expect([after(1, true), after(4, false), after(1, false)]).toEqual(["working", "interrupted", "none"]);
  expect(after(0, true)).toBe("working");
});
