/**
 * Tests `synod check` with more seeds: its counts, and its report of a violation.
 */
import { exhibits, simulate } from "@synod/simulator";
import { WorkflowRunner } from "@synod/workflows/internal/worker";
import * as Effect from "effect/Effect";
import { expect, onTestFinished, test, vi } from "vitest";
import { linesOf, run } from "../../../apps/synod/test/program.ts";
import { runHere } from "../../../apps/synod/test/run-here.ts";
import { checkOn } from "../src/check/check.ts";
import type { ReplayReport } from "../src/check/replay.ts";
import type { CheckReport } from "../src/check/report.ts";
import { printedBy } from "./interrupt.ts";
import { poolHere } from "./pool-here.ts";

const parse = <Report>(stdout: string): Report => JSON.parse(stdout) as Report;

/** A known bug that is found quickly, and only under faults. */
const bug = "stale-promise-counted";

const seconds = 2;
let found: number | undefined;

function lowestFailingSeed(): number {
  const exhibit = exhibits.find(({ name }) => name === bug);
  for (let seed = found ?? 1; exhibit !== undefined && seed <= 300; seed++) {
    if (exhibit.simulation.run({ ...exhibit.options, seconds, seed }).violation !== undefined) return (found = seed);
  }
  throw new Error(`expected one of 300 seeds to bring ${bug} to light`);
}

test("without a violation, the JSON report contains the counts", async () => {
  const { code, stdout, stderr } = await run([
    "check",
    "--protocol",
    "basic",
    "--seeds",
    "3..8",
    "--nodes",
    "3",
    "--json",
  ]);
  expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
  expect(linesOf(stdout)).toHaveLength(1);
  const report = parse<CheckReport>(stdout);
  const runs = [3, 4, 5, 6, 7, 8].map((seed) => simulate({ protocol: "basic", seed, nodes: 3 }));
  const sum = (name: string, counts: "faults" | "reached"): number =>
    runs.reduce((total, each) => total + (each[counts][name] ?? 0), 0);
  expect(report).toMatchObject({ protocol: "basic", firstSeed: 3, seeds: 6, missing: [], violations: [] });
  expect(report.events).toBe(runs.reduce((total, { events }) => total + events, 0));
  expect(report.simulatedSeconds).toBeCloseTo(runs.reduce((total, each) => total + each.simulatedSeconds, 0));
  expect(report.wallSeconds).toBeGreaterThan(0);
  for (const [name, count] of Object.entries(report.faults)) expect([name, count]).toEqual([name, sum(name, "faults")]);
  expect(report.reached["learned"]).toBe(sum("learned", "reached"));
});

test("with --seconds, the seeds are new", async () => {
  const { code, stdout } = await runHere(["check", "--protocol", "basic", "--seconds", "1", "--json"]);
  const { seeds, firstSeed, wallSeconds } = parse<CheckReport>(stdout);
  expect(code).toBe(0);
  expect(seeds).toBeGreaterThan(0);
  expect(firstSeed).toBeGreaterThan(1_700_000_000_000);
  expect(wallSeconds).toBeGreaterThanOrEqual(1);
});

test("the report of a violation has the lowest seed, few faults, and a command that repeats the same run", async () => {
  const seed = lowestFailingSeed();
  const { code, stdout, stderr } = await runHere([
    ...["check", "--exhibit", bug, "--length", String(seconds), "--seeds", "1..300", "--json"],
  ]);
  expect({ code, stderr }).toEqual({ code: 1, stderr: "" });
  const { violations, protocol, exhibit } = parse<CheckReport>(stdout);
  expect({ protocol, exhibit }).toEqual({ protocol: "basic", exhibit: bug });
  const [violation] = violations;
  if (violation === undefined || violations.length > 1) throw new Error("expected one violation");
  expect(violation).toMatchObject({ seed, checker: expect.any(String), message: expect.any(String) });

  const words = violation.replay.split(" ");
  expect(words.slice(0, 3)).toEqual(["npx", "synod", "replay"]);
  const replayed = await runHere([...words.slice(2), "--json"]);
  expect({ code: replayed.code, stderr: replayed.stderr }).toEqual({ code: 1, stderr: "" });
  const { hash, schedule, violations: again } = parse<ReplayReport>(replayed.stdout);
  expect({ hash, schedule }).toEqual({ hash: violation.hash, schedule: violation.schedule });
  expect(again).toEqual([{ checker: violation.checker, message: violation.message, atSeconds: violation.atSeconds }]);
});

test("the text report of a violation has the schedule, the last messages and the command", async () => {
  const { code, stdout } = await runHere([
    ...["check", "--exhibit", bug, "--length", String(seconds), "--seeds", `${lowestFailingSeed()}..300`],
  ]);
  expect(code).toBe(1);
  expect(stdout).toMatch(new RegExp(`^basic with ${bug}, seed \\d+, the first that fails of \\d+: `));
  expect(stdout).toMatch(/\d+ of the seed's \d+ faults.* are enough/);
  expect(stdout).toMatch(/o-+>\|.* (Accept|Prepare|Request) /);
  expect(stdout).toMatch(new RegExp(`\n {2}npx synod replay \\d+ --exhibit ${bug} .*\n$`));
});

test("the usual seeds find a mistake in workflows, and the printed command repeats the run", async () => {
  const close = vi.spyOn(WorkflowRunner.prototype, "close").mockImplementation(function* () {
    yield* [];
    throw new Error("out of luck");
  });
  onTestFinished(() => close.mockRestore());
  const target = { kind: "protocol", name: "multi" } as const;
  const plan = { target, nodes: 1, length: 2, faults: ["loss"], first: 24, last: 24, seconds: undefined, json: false };
  const printed = await printedBy(Effect.ignore(checkOn(poolHere, plan)));
  expect(printed).toMatch(/^workflows, seed 24, .*\n\n {2}close fails: .*out of luck\n/);
  const [, hash, command] = /hash (\w+), again with\n {2}npx synod (replay 24 --protocol workflows .*)/.exec(printed);
  const { code, stdout } = await runHere(command.split(" "));
  expect(code).toBe(1);
  expect(stdout).toContain(`workflows, seed 24: hash ${hash}`);
});
