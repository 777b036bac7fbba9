import { expect, test } from "vitest";
import { showGoals, type GoalsReport } from "../src/bench/goals/measure-goals.ts";
import { showGoal } from "../src/bench/goals/goals.ts";
import { runHere } from "../../../apps/synod/test/run-here.ts";

test("a figure that equals its goal has reached it, from above and from below", () => {
  const goal = { figure: "calls", value: 100 };
  const shown = [99, 100, 101].map((measured) => [
    showGoal({ ...goal, bound: "at most" }, measured),
    showGoal({ ...goal, bound: "at least" }, measured),
  ]);
  expect(shown).toEqual([
    ["at most 100, reached", "at least 100, missed"],
    ["at most 100, reached", "at least 100, reached"],
    ["at most 100, missed", "at least 100, reached"],
  ]);
});

test("bench --goals shows each figure beside its goal, and the goals that other commands measure", () => {
  const idle = { figure: "no client: MB of memory", kept: "durable", bound: "at most", goal: 120 } as const;
  const report: GoalsReport = {
    seconds: 5,
    figures: [
      { ...idle, measured: 150, reached: false, oneThread: { measured: 110, reached: true } },
      { ...idle, kept: "volatile", measured: 119, reached: true, oneThread: { measured: 121, reached: false } },
    ],
  };
  const shown = showGoals(report).replaceAll(/ {2,}/g, " | ");
  expect(shown).toContain("no client: MB of memory | durable | at most 120 | 150 | missed | 110 reached\n");
  expect(shown).toContain("no client: MB of memory | volatile | at most 120 | 119 reached | 121 | missed\n");
  expect(shown).toMatch(/npm run put-path.*\nfunction calls of a put \| at most 1000/);
});

test.each([
  ["--clients", "5"],
  ["--kills", "3"],
  ["--paths", "port"],
])("bench --goals refuses flags that it would ignore: %s %s", async (...flag) => {
  const ended = await runHere(["bench", "--goals", ...flag]);
  expect(ended).toMatchObject({ code: 1, stdout: "" });
  expect(ended.stderr).toContain("use it only with --seconds, --data and --json");
});
