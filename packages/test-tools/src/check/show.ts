/**
 * Formats reports for people: tables, the fewest faults, and the messages of a violation. The result stands in the
 * first line and again in the last one, where it is visible on a terminal.
 */
import { drawSequence, showFaults } from "@synod/simulator";
import { showSeconds } from "@synod/world/internal";
import type { SeedRun } from "@synod/museum/internal";
import { replayCommand } from "./replay-command.ts";
import type { CheckReport } from "./report.ts";
import { isWorkflows, situationsOf } from "./targets.ts";
import type { Failed, Finding } from "./tasks.ts";

/** The width of diagrams, which fits usual terminals and issue reports. */
const diagramColumns = 100;

export function showCheck(report: CheckReport): string {
  const { firstSeed, seeds, variants } = report;
  const range = `seeds ${firstSeed} to ${firstSeed + seeds - variants - 1}`;
  const also = variants === 0 ? "" : ` and ${count(variants)} variants`;
  const verdict = `${targetOf(report)}, ${range}${also}: no violation`;
  return [verdict, ...showRun(report), "", verdict].join("\n");
}

/** Describes the seeds that were run before the interruption. A violation is shown with all faults of its seed. */
export function showInterrupted(report: CheckReport): string {
  const { firstSeed, seeds, violations } = report;
  const until = `${targetOf(report)}, INTERRUPTED after ${count(seeds)} seeds, from ${firstSeed} on`;
  const verdict = `${until}: no violation until then`;
  if (violations.length === 0) return [verdict, ...showRun(report), "", verdict].join("\n");
  return [
    until,
    ...violations.flatMap(({ seed, checker, message, schedule, hash, replay }) => [
      "",
      `seed ${seed}: ${checker}`,
      "",
      `  ${message}`,
      "",
      `the ${schedule.length} faults of the seed were not reduced`,
      "",
      ...showViolation(seed, checker, hash, replay),
    ]),
  ].join("\n");
}

/** Describes the runs in tables. */
function showRun(report: CheckReport): readonly string[] {
  const { seeds, events, simulatedSeconds, wallSeconds, eventsPerCoreSecond, threads } = report;
  return [
    ...showUndecided(report),
    "",
    ...table([
      ["seeds", count(seeds)],
      ["events", count(events), `${count(eventsPerCoreSecond)} per second and core, on ${threads}`],
      ["simulated", `${count(Math.round(simulatedSeconds))} s`, inWallTime(simulatedSeconds, wallSeconds)],
    ]),
    "",
    ...showCounts("faults that had an effect", report.faults),
    "",
    ...showCounts("situations that the runs reached", report.reached),
    ...showUnreached(report),
  ];
}

/**
 * Describes each situation that was not reached, because its name alone does not say which mistakes these seeds could
 * not find.
 */
function showUnreached({ protocol, unreached }: CheckReport): readonly string[] {
  if (unreached.length === 0) return [];
  const situations = situationsOf({ kind: "protocol", name: protocol });
  return ["", "never reached", ...table(unreached.map((name) => [`  ${name}`, "", situations[name] ?? ""]))];
}

function targetOf({ protocol, exhibit }: CheckReport): string {
  return exhibit === undefined ? protocol : `${protocol} with ${exhibit}`;
}

/** Reports runs that have no violation but are not known to be correct. */
function showUndecided({ undecided, seeds }: CheckReport): readonly string[] {
  if (undecided === 0) return [];
  return [
    `UNDECIDED: whether ${count(undecided)} of ${count(seeds)} histories are linearizable: the search took too long`,
  ];
}

function inWallTime(simulatedSeconds: number, wallSeconds: number): string {
  if (wallSeconds === 0) return "";
  return `in ${wallSeconds.toFixed(1)} s, ${Math.round(simulatedSeconds / wallSeconds)} times as fast`;
}

export function showCounts(title: string, each: Readonly<Record<string, number>>): readonly string[] {
  const rows = Object.entries(each).map(([name, number]) => [`  ${name}`, count(number)]);
  return [title, ...(rows.length === 0 ? ["  none"] : table(rows))];
}

/** Formats rows of a name, a number and a remark, with aligned columns. */
export function table(rows: readonly (readonly string[])[]): readonly string[] {
  const width = (column: number): number => Math.max(...rows.map((row) => (row[column] ?? "").length));
  const names = width(0);
  const numbers = width(1);
  return rows.map(([name = "", number = "", remark = ""]) =>
    `${name.padEnd(names)}  ${number.padStart(numbers)}  ${remark}`.trimEnd(),
  );
}

/** Formats a number as 12 345 678. */
export function count(number: number): string {
  return String(number).replace(/\B(?=(\d{3})+$)/g, " ");
}

export function showFinding(report: CheckReport, { seed, schedule }: Failed, finding: Finding, run: SeedRun): string {
  const { violation, faults, clients, runs, ending, endingWords, hash } = finding;
  const fewer = clients === undefined ? "" : ` and ${clients} ${clients === 1 ? "client" : "clients"}`;
  return [
    `${isWorkflows(run.target) ? run.target.name : targetOf(report)}, seed ${seed}, the first that fails of ${count(report.seeds)}: ${violation.checker}`,
    "",
    `  ${violation.message}`,
    "",
    `${faults.length} of the seed's ${schedule.length} faults${fewer} are enough, found in ${runs} runs`,
    ...(faults.length === 0 ? [] : ["", showFaults(faults)]),
    "",
    `${endingWords}, up to ${showSeconds(violation.at)}; times in microseconds, values as digest/bytes`,
    "",
    drawSequence(ending, { fitWidth: diagramColumns }).trimEnd(),
    "",
    ...showViolation(seed, violation.checker, hash, replayCommand(run)),
  ].join("\n");
}

function showViolation(seed: number, checker: string, hash: string, replay: string): readonly string[] {
  return [`VIOLATION of ${checker} in seed ${seed}`, `hash ${hash}, again with`, `  ${replay}`];
}
