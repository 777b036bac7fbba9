/**
 * `synod bench --commands N`: sends many commands through one durable cluster, to show that memory, disk use, speed and
 * restart time do not depend on the length of the history.
 */
import type { Placement } from "@synod/actors";
import { Cluster, type StartError } from "@synod/cluster";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { performance } from "node:perf_hooks";
import { attempt, type ProgramError } from "@synod/cli/failure";
import { showBytes } from "@synod/client/internal/prompt";
import { clusterOptionsOf, makeFolder, type BenchSettings } from "./bench.ts";
import { newClusterLoad, type ClusterLoad } from "./load.ts";
import { rounded } from "./measure.ts";

/** The measurements after each tenth of a run. */
export interface SoakSample {
  /** The number of answered commands since the start. */
  readonly commands: number;
  /** The speed in this tenth. */
  readonly opsPerSecond: number;
  /**
   * The speed in this tenth, relative to the processor time of all threads. It does not depend on other programs on the
   * machine.
   */
  readonly opsPerCoreSecond: number;
  /** The memory of the process. */
  readonly memoryBytes: number;
  /** The size of all files of the cluster. */
  readonly diskBytes: number;
}

/** The output of `--commands N --json`. */
export interface SoakReport {
  readonly protocol: string;
  readonly nodes: number;
  readonly placement: Placement;
  readonly durable: true;
  readonly clients: number;
  readonly payloadBytes: number;
  readonly commands: number;
  readonly tenths: readonly SoakSample[];
  /** The throughput of the last tenth, divided by that of the first. */
  readonly lastToFirst: number;
  /** The time from starting the cluster again until it has answered a command, in milliseconds. */
  readonly restartMs: number;
}

const tenths = 10;

export const soak = Effect.fnUntraced(function* (
  settings: BenchSettings,
  commands: number,
  onSample: (sample: SoakSample) => void,
): Effect.fn.Return<SoakReport, StartError | ProgramError, Scope.Scope> {
  const folder = join(yield* makeFolder(settings.data), "cluster");
  const { protocol, nodes, placement, clients, payloadBytes } = settings;
  const options = { ...clusterOptionsOf(settings, settings.operation), data: folder };
  const samples = yield* Effect.scoped(
    Effect.gen(function* () {
      const cluster = yield* Cluster.scoped(options);
      const load = yield* attempt(async () => newClusterLoad(settings, cluster));
      yield* attempt(() => load.ready());
      return yield* attempt(() => run(settings, commands, load, folder, onSample));
    }),
  );
  const restartedAt = performance.now();
  const restartMs = yield* Effect.scoped(
    Effect.gen(function* () {
      const cluster = yield* Cluster.scoped(options);
      // With more keys, the load would fill the store again.
      yield* attempt(() => newClusterLoad({ ...settings, keys: 1 }, cluster).ready());
      return Math.round(performance.now() - restartedAt);
    }),
  );
  const first = samples.at(0);
  const last = samples.at(-1);
  return {
    protocol,
    nodes,
    placement,
    durable: true,
    clients,
    payloadBytes,
    commands,
    tenths: samples,
    lastToFirst: rounded((last?.opsPerSecond ?? 0) / (first?.opsPerSecond ?? 1), 3),
    restartMs,
  };
});

/** Keeps every client busy until `commands` have been answered. */
function run(
  settings: BenchSettings,
  commands: number,
  load: ClusterLoad,
  folder: string,
  onSample: (sample: SoakSample) => void,
): Promise<readonly SoakSample[]> {
  return new Promise((resolve, reject) => {
    const samples: SoakSample[] = [];
    let answered = 0;
    let issued = 0;
    let since = performance.now();
    let cpuSince = process.cpuUsage();
    const issue = load.connect(reject)((number) => {
      answered += 1;
      if (answered >= ((samples.length + 1) * commands) / tenths) {
        const now = performance.now();
        const opsPerSecond = Math.round((commands / tenths / (now - since)) * 1000);
        since = now;
        const { user, system } = process.cpuUsage(cpuSince);
        cpuSince = process.cpuUsage();
        const sample = {
          commands: answered,
          opsPerSecond,
          opsPerCoreSecond: Math.round((commands / tenths / (user + system)) * 1e6),
          memoryBytes: process.memoryUsage.rss(),
          diskBytes: sizeOf(folder),
        };
        samples.push(sample);
        onSample(sample);
      }
      if (answered === commands) resolve(samples);
      else if (issued < commands) {
        issued += 1;
        issue(number);
      }
    });
    for (let number = 0; number < Math.min(settings.clients, commands); number++) {
      issued += 1;
      issue(number);
    }
  });
}

/** Files appear and disappear while the cluster runs, so a missing file counts as empty. */
function sizeOf(folder: string): number {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce(
      (sum, entry) => sum + (statSync(join(entry.parentPath, entry.name), { throwIfNoEntry: false })?.size ?? 0),
      0,
    );
}

/** Prints samples as they arrive if stderr is a terminal. */
export function progress(): (sample: SoakSample) => void {
  if (process.stderr.isTTY !== true) return () => undefined;
  process.stderr.write(`${sampleHeading}\n`);
  return (sample) => void process.stderr.write(`${showSample(sample)}\n`);
}

function showSample({ commands, opsPerSecond, opsPerCoreSecond, memoryBytes, diskBytes }: SoakSample): string {
  const columns = [commands, opsPerSecond, opsPerCoreSecond, showBytes(memoryBytes), showBytes(diskBytes)];
  return columns.map((column) => String(column).padStart(14)).join("");
}

const sampleHeading = ["commands", "per second", "a core-second", "memory", "disk"]
  .map((name) => name.padStart(14))
  .join("");

export function showSoak({ tenths: samples, lastToFirst, restartMs, ...run }: SoakReport): string {
  return [
    `${run.protocol}, ${run.nodes} nodes, a thread per ${run.placement}, durable, in one process; ` +
      `${run.clients} clients, ${run.payloadBytes}-byte values, ${run.commands} commands`,
    sampleHeading,
    ...samples.map(showSample),
    `last tenth to first: ${lastToFirst}; a restart answers after ${restartMs} ms`,
  ].join("\n");
}
