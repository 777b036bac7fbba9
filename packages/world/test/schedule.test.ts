import { expect, test } from "vitest";
import { faultKinds, resolveFaults, simulate, usualFaults } from "../src/internal.ts";
import { drawFaults, type Setting } from "../src/faults/schedule.ts";
import { Randomness } from "../src/base/randomness.ts";

const microseconds = 3_000_000;
const usual: Setting = {
  kinds: resolveFaults(["all"]),
  asked: false,
  nodes: [1, 2, 3, 4, 5],
  microseconds,
  mayLast: () => true,
};
const draw = (seed: number, setting: Partial<Setting> = {}) =>
  drawFaults(new Randomness(seed), { ...usual, ...setting });
const seeds = Array.from({ length: 300 }, (_, index) => index + 1);

test("the same seed gives the same schedule, and another seed another one", () => {
  expect(draw(1)).toEqual(draw(1));
  expect(draw(1)).not.toEqual(draw(2));
});

test("faults are numbered in the order of their beginning, and at most one lasts until the end", () => {
  for (const seed of seeds) {
    const schedule = draw(seed);
    expect(schedule.map(({ index }) => index)).toEqual(schedule.map((_, index) => index));
    expect(schedule.map(({ at }) => at)).toEqual(schedule.map(({ at }) => at).toSorted((one, other) => one - other));
    for (const fault of schedule) {
      expect(fault.at).toBeGreaterThanOrEqual(0);
      expect(fault.at + fault.microseconds).toBeLessThanOrEqual(microseconds);
    }
    expect(schedule.filter(({ lasting }) => lasting === true).length).toBeLessThanOrEqual(1);
  }
});

test("some runs have few faults and others many, of few or many kinds", () => {
  const schedules = seeds.map((seed) => draw(seed));
  const counts = schedules.map(({ length }) => length);
  const kinds = schedules.map((schedule) => new Set(schedule.map(({ name }) => name)).size);
  expect(Math.min(...counts)).toBe(0);
  expect(Math.max(...counts)).toBeGreaterThan(25);
  expect(counts.filter((count) => count <= 3).length).toBeGreaterThan(seeds.length / 10);
  expect(counts.filter((count) => count >= 10).length).toBeGreaterThan(seeds.length / 5);
  expect(kinds.filter((count) => count > 0 && count <= 4).length).toBeGreaterThan(seeds.length / 10);
  expect(Math.max(...kinds)).toBeGreaterThan(12);
});

test("a partition lasts until the end only if clients can still get answers", () => {
  const lasting = (setting: Partial<Setting>) =>
    seeds.filter((seed) => draw(seed, setting).some((fault) => fault.lasting === true)).length;
  expect(lasting({})).toBeGreaterThan(10);
  expect(lasting({ mayLast: () => false })).toBe(0);
  expect(lasting({ nodes: [1, 2] })).toBe(0);
});

test("each run has exactly the requested kinds of faults", () => {
  const kinds = resolveFaults(["loss", "node-crash"]);
  for (const seed of seeds) {
    const names = new Set(draw(seed, { kinds, asked: true }).map(({ name }) => name));
    expect(names).toEqual(new Set(["loss", "node-crash"]));
  }
  expect(draw(1, { kinds: [], asked: true })).toEqual([]);
});

test("faults are requested by name or group, and an unknown name is refused with a suggestion", () => {
  const names = (...asked: readonly string[]) => resolveFaults(asked).map(({ name }) => name);
  expect(names()).toEqual([]);
  expect(names("none")).toEqual([]);
  expect(names("all")).toEqual(usualFaults);
  expect(names("loss", "clients", "loss")).toEqual([
    "loss",
    ...faultKinds.filter(({ group }) => group === "clients").map(({ name }) => name),
  ]);
  for (const group of ["network", "process", "clients"]) expect(names(group).length).toBeGreaterThan(3);
  for (const kind of faultKinds) expect(names(kind.name)).toEqual([kind.name]);
  expect(() => names("los")).toThrow(RangeError);
  expect(() => names("los")).toThrow('faults: there is no "los" (did you mean loss?)');
  expect(() => names("reordring")).toThrow("(did you mean reordering?)");
  expect(() => names("recovery")).toThrow("(did you mean recovery-crash?)");
  expect(() => simulate({ seed: 1, faults: ["los"] })).toThrow(RangeError);
});

test("each kind of fault has its own name and a title", () => {
  const names = faultKinds.map(({ name }) => name);
  expect(new Set(names).size).toBe(names.length);
  for (const { name, title } of faultKinds) {
    expect(name).toMatch(/^[a-z]+(-[a-z]+)*$/);
    expect(title.length).toBeGreaterThan(10);
  }
});

test("a run with only some of its faults has these unchanged, and no others", () => {
  const seed = seeds.find(
    (each) => new Set(simulate({ seed: each, nodes: 5 }).schedule.map(({ name }) => name)).size > 3,
  );
  if (seed === undefined) throw new Error("no seed has many kinds");
  const whole = simulate({ seed, nodes: 5 });
  const name = whole.schedule.at(0)?.name ?? "";
  const only = whole.schedule.filter((fault) => fault.name === name).map(({ index }) => index);
  const part = simulate({ seed, nodes: 5, only });
  expect(part.schedule).toEqual(whole.schedule.filter((fault) => fault.name === name));
  expect(Object.keys(part.faults).filter((each) => each !== name)).toEqual([]);
  expect(Object.keys(whole.faults).length).toBeGreaterThan(1);
  expect(simulate({ seed, nodes: 5, only: [] }).faults).toEqual({});
});
