import { expect, test } from "vitest";
import { drawCornerCases, type CornerCasesSetting } from "../src/faults/corner-cases.ts";
import { cornerKinds } from "../src/faults/kinds.ts";
import { faultPointsOf } from "../src/protocols/multi/situations.ts";
import { Randomness } from "../src/base/randomness.ts";

const setting: CornerCasesSetting = {
  kinds: cornerKinds(["all"]),
  faultPoints: faultPointsOf(true, true),
  nodes: [1, 2, 3],
  microseconds: 3_000_000,
  membersChange: true,
};
const seeds = Array.from({ length: 300 }, (_, index) => index + 1);
const drawn = (given: Partial<CornerCasesSetting> = {}) =>
  seeds.flatMap((seed) => drawCornerCases(new Randomness(seed), { ...setting, ...given }, 7));

test("the faults include each kind that is only for corner cases, and end in time", () => {
  const faults = drawn();
  const names = new Set(faults.map(({ name }) => name));
  expect([...names]).toEqual(
    expect.arrayContaining([
      "late-frames",
      "late-votes",
      "late-proposals",
      "clocks-apart",
      "wrong-clock",
      "torn-rename",
    ]),
  );
  for (const { at, microseconds, index } of faults) {
    expect(at + microseconds).toBeLessThanOrEqual(setting.microseconds);
    expect(index).toBeGreaterThanOrEqual(7);
  }
});

test("only requested faults are drawn, and none waits for a situation that the protocol does not have", () => {
  const names = new Set(drawn({ kinds: cornerKinds(["partition", "pause"]) }).map(({ name }) => name));
  expect([...names].sort()).toEqual(["partition", "pause"]);
  expect(drawn({ faultPoints: {} }).some(({ trigger }) => trigger !== undefined)).toBe(false);
});
