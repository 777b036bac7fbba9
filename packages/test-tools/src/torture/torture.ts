/** `synod torture`: injects faults into real processes while clients use them, and checks all answers. */
import { Randomness } from "@synod/world/internal";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { ProgramError, RuleBroken, type ReaderGone } from "@synod/cli/failure";
import { print } from "@synod/cli/output";
import { openLine } from "@synod/cli/progress-line";
import { faults } from "./faults/faults.ts";
import type { FaultName } from "./faults/names.ts";
import { showLine, showReport, type TortureReport } from "./report.ts";
import { Run, type RunOptions } from "./run.ts";
import { attempt } from "./attempt.ts";
import { openWorld, type World } from "./world.ts";

export interface TortureSettings {
  readonly minutes: number;
  readonly seed: number;
  readonly nodes: number;
  readonly etcd: boolean;
  readonly peers: boolean;
  /** 0 in a run without tables. */
  readonly ballastBytes: number;
  readonly faults: readonly FaultName[];
  /** The folder for all files of the run. By default, a temporary folder that is kept only if a rule was broken. */
  readonly data: string | undefined;
  readonly json: boolean;
}

export const torture = Effect.fnUntraced(function* (
  settings: TortureSettings,
): Effect.fn.Return<void, ProgramError | ReaderGone | RuleBroken, Scope.Scope> {
  const folder = yield* openFolder(settings.data);
  if ((yield* attempt(() => readdir(folder.path))).includes("nodes")) {
    const message = `torture: ${folder.path} has the files of an earlier run; remove it, or name another folder with --data`;
    return yield* new ProgramError({ message });
  }
  const tell = (report: TortureReport) => {
    // The folder is kept after a violation, because its files show the cause.
    folder.isKept ||= report.violations.length > 0;
    return print(settings.json ? JSON.stringify(report) : showReport(report));
  };
  const report = yield* Effect.scoped(
    Effect.gen(function* () {
      const hasBackup = settings.ballastBytes > 0 && settings.faults.includes("restore");
      const world = yield* openWorld(folder.path, { ...settings, hasBackup });
      const chosen = yield* chooseFaults(settings.faults, world);
      const randomness = new Randomness(settings.seed);
      const run = new Run({ ...settings, ...chosen, network: world.network.about, folder: folder.path, randomness });
      yield* Effect.addFinalizer(() => Effect.sync(() => run.close()));
      const show = yield* openLine("");
      const working = untilDone((signal) => run.work(world, signal, () => show(showLine(run.report()))));
      yield* Effect.onInterrupt(working, () => tell({ ...run.report(), interrupted: true }));
      return run.report();
    }),
  );
  yield* tell(report);
  if (report.violations.length > 0) return yield* new RuleBroken();
});

/** Leaves out the faults that are impossible in this world. Fails if none remains. */
function chooseFaults(
  wanted: readonly FaultName[],
  world: World,
): Effect.Effect<Pick<RunOptions, "faults" | "impossible">, ProgramError> {
  const impossible = new Map<FaultName, string>();
  for (const name of wanted) {
    const why = faults[name].impossible?.(world);
    if (why !== undefined) impossible.set(name, why);
  }
  const possible = wanted.filter((name) => !impossible.has(name));
  if (possible.length > 0) return Effect.succeed({ faults: possible, impossible });
  const reasons = [...impossible].map(([name, why]) => `${name} (${why})`).join(", ");
  return Effect.fail(
    new ProgramError({ message: `torture: cannot inject ${reasons}; name other faults with --faults` }),
  );
}

/** An interruption waits until the work has ended what it began. */
function untilDone(work: (signal: AbortSignal) => Promise<void>): Effect.Effect<void, ProgramError> {
  return Effect.suspend(() => {
    const controller = new AbortController();
    const done = work(controller.signal);
    return Effect.onInterrupt(
      attempt(() => done),
      () => {
        controller.abort();
        return Effect.promise(() => done);
      },
    );
  });
}

interface Folder {
  readonly path: string;
  isKept: boolean;
}

function openFolder(named: string | undefined): Effect.Effect<Folder, ProgramError, Scope.Scope> {
  return Effect.acquireRelease(
    Effect.try({
      try: (): Folder => {
        if (named === undefined) return { path: mkdtempSync(join(tmpdir(), "synod-torture-")), isKept: false };
        mkdirSync(resolve(named), { recursive: true });
        return { path: resolve(named), isKept: true };
      },
      catch: (cause) => new ProgramError({ message: `torture: cannot make a folder for the run: ${String(cause)}` }),
    }),
    ({ path, isKept }) => Effect.sync(() => isKept || rmSync(path, { recursive: true, force: true })),
  );
}
