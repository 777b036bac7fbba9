/**
 * Tests the report of a check that has found nothing.
 */
import { situationsOf } from "@synod/museum/internal";
import { simulate } from "@synod/simulator";
import { expect, test } from "vitest";
import type { CheckReport } from "../src/check/report.ts";
import { showCheck, showInterrupted } from "../src/check/show.ts";
import { Totals } from "../src/check/totals.ts";

const report: CheckReport = {
  protocol: "multi",
  firstSeed: 1,
  seeds: 2000,
  variants: 0,
  events: 1,
  simulatedSeconds: 1,
  wallSeconds: 1,
  eventsPerCoreSecond: 1,
  threads: 1,
  faults: {},
  reached: {},
  unreached: [],
  undecided: 0,
  missing: [],
  interrupted: false,
  violations: [],
};

test("the report names the known bug that was added", () => {
  expect(showCheck(report)).toMatch(/^multi, seeds 1 to 2000: no violation\n\n/);
  expect(showCheck({ ...report, exhibit: "old-bug" })).toMatch(/^multi with old-bug, seeds 1 to 2000: no violation\n/);
});

test("the verdict is the last line", () => {
  expect(showCheck(report)).toMatch(/\n\nmulti, seeds 1 to 2000: no violation$/);
  expect(showInterrupted({ ...report, interrupted: true })).toMatch(
    /\n\nmulti, INTERRUPTED .*: no violation until then$/,
  );
});

test("a situation that no run reached is listed with its description", () => {
  const [[name = "", meaning = ""] = []] = Object.entries(situationsOf({ kind: "protocol", name: "multi" }));
  const text = showCheck({ ...report, unreached: [name] });
  expect(text.replaceAll(/ +/g, " ")).toContain(`\n\nnever reached\n ${name} ${meaning}\n`);
  expect(showCheck(report)).not.toContain("never reached");
});

test("variants of a seed are not counted as seeds", () => {
  expect(showCheck({ ...report, variants: 500 })).toMatch(/^multi, seeds 1 to 1500 and 500 variants: no violation\n/);
});

test("undecided histories are reported at once", () => {
  expect(showCheck({ ...report, undecided: 3 }).split("\n")[1]).toBe(
    "UNDECIDED: whether 3 of 2 000 histories are linearizable: the search took too long",
  );
});

test("an interrupted check says so, also before the first run", () => {
  const interrupted = { ...report, interrupted: true };
  expect(showInterrupted(interrupted)).toMatch(
    /^multi, INTERRUPTED after 2 000 seeds, from 1 on: no violation until then\n\nseeds /,
  );
  const nothing = { ...interrupted, seeds: 0, events: 0, simulatedSeconds: 0, wallSeconds: 0, eventsPerCoreSecond: 0 };
  expect(showInterrupted(nothing)).not.toMatch(/NaN|Infinity/);
});

test("a violation that was found before an interruption is reported with its seed", () => {
  const broken = { seed: 17, checker: "p2c", message: "what is wrong", atSeconds: 1, schedule: [], hash: "abc" };
  const found = { ...report, interrupted: true, violations: [{ ...broken, replay: "npx synod replay 17" }] };
  expect(showInterrupted(found)).toMatch(
    /seed 17: p2c\n\n {2}what is wrong\n[^]*\n\nVIOLATION of p2c in seed 17\nhash abc, again with\n {2}npx synod replay 17$/,
  );
});

test("a run with several undecided keys counts once", () => {
  const run = simulate({ seed: 1, protocol: "basic" });
  const totals = new Totals();
  totals.addRun(run);
  totals.addRun({ ...run, reached: { "linearizability-undecided": 2 } });
  const sums = new Totals();
  sums.add(totals.counts());
  sums.add(totals.counts());
  expect(totals.counts().undecided).toBe(1);
  expect(sums.counts().undecided).toBe(2);
});
