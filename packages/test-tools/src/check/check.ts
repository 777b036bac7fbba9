/**
 * `synod check`: runs seeds in the simulator until one breaks a rule, and then finds the fewest faults that still break
 * it.
 */
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { rounded } from "../bench/measure.ts";
import { ProgramError, RuleBroken, type ReaderGone } from "@synod/cli/failure";
import { print } from "@synod/cli/output";
import { attempt, openPool, type Pool } from "./pool.ts";
import { openSearchBar } from "./progress.ts";
import { replayCommand } from "./replay-command.ts";
import { nothingSearched, search, type Searched, type SearchPlan } from "./search.ts";
import { showCheck, showFinding, showInterrupted } from "./show.ts";
import type { CheckReport, ViolationReport } from "./report.ts";
import { executorOf, faultsOf, protocolOf, situationsOf } from "./targets.ts";
import type { Failed, Finding } from "./tasks.ts";
import { brokenRule } from "./violation.ts";

export interface CheckSettings extends SearchPlan {
  readonly json: boolean;
}

export const check = Effect.fnUntraced(function* (
  settings: CheckSettings,
): Effect.fn.Return<void, ProgramError | ReaderGone | RuleBroken, Scope.Scope> {
  // Invalid settings are refused before threads start.
  yield* attempt("check", () => executorOf(settings));
  yield* checkOn(yield* openPool, settings);
});

/** @param onSearched called after each task with the progress */
export function checkOn(
  pool: Pool,
  settings: CheckSettings,
  onSearched: (searched: Searched) => void = () => undefined,
): Effect.Effect<void, ProgramError | ReaderGone | RuleBroken> {
  let searched = nothingSearched;
  const searching = Effect.scoped(
    Effect.gen(function* () {
      const update = yield* openSearchBar(settings);
      const advance = (now: Searched): void => {
        searched = now;
        update(now);
        onSearched(now);
      };
      return yield* attempt("check", () => search(pool, settings, advance));
    }),
  );
  return searching.pipe(
    Effect.flatMap((whole) => conclude(pool, settings, whole)),
    Effect.onInterrupt(() => {
      const { failed } = searched;
      const violations = failed === undefined ? [] : [unshrunk(settings, failed)];
      const report = { ...reportOf(settings, pool.threads, searched, violations), interrupted: true };
      return print(settings.json ? JSON.stringify(report) : showInterrupted(report));
    }),
  );
}

const conclude = Effect.fnUntraced(function* (
  pool: Pool,
  settings: CheckSettings,
  searched: Searched,
): Effect.fn.Return<void, ProgramError | ReaderGone | RuleBroken> {
  const { nodes, liars, length, faults, json } = settings;
  const { failed } = searched;
  if (failed === undefined) {
    const report = reportOf(settings, pool.threads, searched, []);
    yield* print(json ? JSON.stringify(report) : showCheck(report));
    if (report.missing.length === 0) return;
    return yield* new ProgramError({
      message: `check: --faults: never injected in ${report.seeds} seeds: ${report.missing.join(", ")}`,
    });
  }
  const { seed, target } = failed;
  const options = { target, nodes, liars, length, faults };
  const finding = yield* Effect.mapError(
    attempt("check", () => pool.run("shrink", { ...options, seed })),
    ({ message }) => {
      const { checker, message: broken, replay } = unshrunk(settings, failed);
      const found = `seed ${seed} breaks a rule: ${checker}: ${broken}; again with ${replay}`;
      return new ProgramError({ message: `${message}: could not reduce the faults, but ${found}` });
    },
  );
  const only = finding.faults.map(({ index }) => index);
  const smallest = { ...options, seed, only, clients: finding.clients };
  const report = reportOf(settings, pool.threads, searched, [violationOf(seed, finding, replayCommand(smallest))]);
  yield* print(json ? JSON.stringify(report) : showFinding(report, failed, finding, smallest));
  return yield* new RuleBroken();
});

function reportOf(
  { target, faults, first }: CheckSettings,
  threads: number,
  { counts, wallSeconds, variants }: Searched,
  violations: readonly ViolationReport[],
): CheckReport {
  return {
    protocol: protocolOf(target),
    ...(target.kind === "exhibit" ? { exhibit: target.name } : {}),
    firstSeed: first,
    seeds: counts.seeds,
    variants,
    events: counts.events,
    simulatedSeconds: rounded(counts.simulatedSeconds, 3),
    wallSeconds: rounded(wallSeconds, 3),
    eventsPerCoreSecond: counts.busySeconds > 0 ? Math.round(counts.events / counts.busySeconds) : 0,
    threads,
    faults: counts.faults,
    reached: counts.reached,
    unreached: Object.keys(situationsOf(target)).filter((name) => (counts.reached[name] ?? 0) === 0),
    undecided: counts.undecided,
    missing: faultsOf(target, faults ?? [])
      // Changes of members are required only if they were asked for, because not every protocol has them.
      .filter(({ name, group }) => group !== "members" || faults?.includes(group) === true || faults?.includes(name))
      .map(({ name }) => name)
      .filter((name) => (counts.faults[name] ?? 0) === 0),
    interrupted: false,
    violations,
  };
}

/** The report of a failed run before its faults were reduced. */
function unshrunk(
  { nodes, liars, length, faults }: CheckSettings,
  { target, seed, violation, hash, schedule }: Failed,
): ViolationReport {
  const replay = replayCommand({ target, nodes, liars, length, faults, seed, only: undefined, clients: undefined });
  return { seed, ...brokenRule(violation), schedule, hash, replay };
}

function violationOf(seed: number, { violation, faults, clients, hash }: Finding, replay: string): ViolationReport {
  return {
    seed,
    ...brokenRule(violation),
    schedule: faults,
    ...(clients === undefined ? {} : { clients }),
    hash,
    replay,
  };
}
