/** The results of a run, as text and as data. */

import type { CoordinationTally } from "./coordination-load.ts";
import type { EtcdTally } from "./etcd/recorder.ts";
import type { LockTally } from "./lock-load.ts";
import type { TableTally } from "./tables/table-load.ts";
import type { WatchTally } from "./watch-load.ts";

/** The output of `--json`. */
export interface TortureReport {
  readonly seed: number;
  readonly nodes: number;
  /** Describes the network between the nodes. */
  readonly network: string;
  readonly seconds: number;
  /** The number of operations that clients have begun. */
  readonly operations: number;
  readonly answered: number;
  /** Operations without an answer, grouped by their errors. */
  readonly failures: Readonly<Record<string, number>>;
  /** How often each fault was injected. */
  readonly faults: Readonly<Record<string, number>>;
  /** The faults that were asked for, but had not been injected when the run ended. */
  readonly unused: readonly string[];
  /** The reasons why some faults could not be injected. */
  readonly impossible: Readonly<Record<string, string>>;
  /** The results of the clients that hold locks. */
  readonly locks: LockTally;
  /** The results of the clients that watch keys. */
  readonly watches: WatchTally;
  /** The results of the clients of the semaphore, the barrier and the registry. */
  readonly coordination: CoordinationTally;
  /** The results of the clients of etcd's protocol, with `--etcd`. They are not part of the other figures. */
  readonly etcd?: EtcdTally;
  /** The results of the clients of tables, with `--tables`. They are not part of the other figures either. */
  readonly tables?: TableTally;
  readonly rounds: number;
  readonly leaderChanges: number;
  /** The longest time in which no client was answered. */
  readonly longestSilenceMs: number;
  /** The longest time that a node needed to start. It is long on a busy machine. */
  readonly longestStartMs: number;
  /** The longest time from the end of a round, when all nodes run again, until a write was answered. */
  readonly longestRecoveryMs: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Keys whose history was too complex to decide. */
  readonly undecidedKeys: readonly string[];
  /** Whether a signal ended the run early. The report then covers the time until the signal. */
  readonly interrupted: boolean;
  readonly violations: readonly string[];
  /** The faults of the round in which a rule was broken. */
  readonly schedule: readonly string[];
  /** The folder with the history, the nodes and their logs. */
  readonly folder: string;
}

export function showLine({ seconds, operations, faults, longestSilenceMs, etcd }: TortureReport): string {
  const calls =
    etcd === undefined ? "" : `  ${Object.values(etcd.answered).reduce((sum, count) => sum + count, 0)} etcd calls`;
  const struck = Object.values(faults).reduce((sum, count) => sum + count, 0);
  return `${seconds} s  ${operations} operations${calls}  ${struck} faults  longest silence ${inSeconds(longestSilenceMs)}`;
}

export function showReport(report: TortureReport): string {
  const { faults, impossible, failures, violations, schedule, undecidedKeys, locks, watches, etcd, tables } = report;
  const { places, groups, missed, entries } = report.coordination;
  const rows: readonly (readonly [string, string])[] = [
    ["operations", `${report.operations}, ${report.answered} of them answered`],
    ...(Object.keys(failures).length === 0 ? [] : [["not answered", showCounts(failures)] as const]),
    ["locks", `${locks.taken} taken, ${locks.lost} lost; ${locks.writes} writes accepted, ${locks.refused} refused`],
    ["watches", `${watches.changes} changes received, ${watches.missed} watches started again`],
    [
      "semaphore, barrier, registry",
      `${places} places taken; ${groups} groups passed, ${missed} missed; ${entries} entries made and ended`,
    ],
    ...(etcd === undefined ? [] : etcdRows(etcd)),
    ...(tables === undefined ? [] : [["tables", showTables(tables)] as const]),
    ["faults", `${showCounts(faults) || "none"}, in ${report.rounds} rounds`],
    ...(report.unused.length === 0 ? [] : [["faults that never happened", report.unused.join(", ")] as const]),
    ...Object.entries(impossible).map(([name, why]) => [`no ${name}`, why] as const),
    ["leader changes", String(report.leaderChanges)],
    ["longest time without an answer", inSeconds(report.longestSilenceMs)],
    ["longest start of a node", inSeconds(report.longestStartMs)],
    ["longest time to serve again", inSeconds(report.longestRecoveryMs)],
    ["p50, p99", `${report.p50Ms} ms, ${report.p99Ms} ms`],
    ...(undecidedKeys.length === 0 ? [] : [["keys that were not decided", undecidedKeys.join(", ")] as const]),
  ];
  const width = Math.max(...rows.map(([name]) => name.length));
  return [
    `${report.nodes} nodes, seed ${report.seed}, ${report.seconds} s${report.interrupted ? ", interrupted" : ""}; ${report.network}`,
    ...rows.map(([name, value]) => `  ${name.padEnd(width)}  ${value}`),
    ...violations.map((violation) => `VIOLATION  ${violation}`),
    ...(schedule.length === 0 ? [] : [`faults of that round: ${schedule.join("; ")}`]),
    violations.length === 0
      ? `no violation${report.interrupted ? " so far" : ""}`
      : `the history and the logs of the nodes are in ${report.folder}`,
  ].join("\n");
}

function etcdRows({
  answered,
  errors,
  unknown,
  revisions,
  events,
  undecided,
}: EtcdTally): readonly (readonly [string, string])[] {
  return [
    ["etcd: answered", showCounts(answered) || "none"],
    ["etcd: errors", showCounts(errors) || "none"],
    ["etcd: history", `${revisions} revisions, ${events} watch events, ${unknown} calls with an unknown outcome`],
    ...(undecided === 0 ? [] : [["etcd: too old to be judged", `${undecided} answers`] as const]),
  ];
}

function showTables({ transfers, unanswered, audits }: TableTally): string {
  return `${transfers} transfers acknowledged, ${unanswered} not answered; ${audits} audits of a node passed`;
}

function showCounts(counts: Readonly<Record<string, number>>): string {
  return Object.entries(counts)
    .map(([name, count]) => `${name} ${count}`)
    .join(", ");
}

function inSeconds(milliseconds: number): string {
  return `${(milliseconds / 1000).toFixed(1)} s`;
}
