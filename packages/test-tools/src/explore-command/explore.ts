/** `synod explore`: visits all states of small clusters. Each cluster has its own thread. */
import { casesOf, limitsOf, protocolOf, type Exploration, type HowFar, type Target } from "@synod/museum/internal";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { rounded } from "../bench/measure.ts";
import { attempt, openPool, type Pool } from "../check/pool.ts";
import { RuleBroken, type ProgramError, type ReaderGone } from "@synod/cli/failure";
import { print } from "@synod/cli/output";
import { openLine } from "@synod/cli/progress-line";
import type { ExploreReport, StepsReport } from "../explore/report.ts";
import { playCommand, replayCommand, showExplored } from "../check/show-steps.ts";
import type { Explored } from "../explore/task.ts";

export interface ExploreSettings extends HowFar {
  readonly target: Target;
  readonly json: boolean;
}

/** One way in which the cluster can begin, and the progress of its exploration. */
export interface Case {
  readonly name: string;
  readonly what: string;
  readonly visited: SharedArrayBuffer;
}

const progressMs = 500;

export const explore = Effect.fnUntraced(function* (
  settings: ExploreSettings,
): Effect.fn.Return<void, ProgramError | ReaderGone | RuleBroken, Scope.Scope> {
  // Invalid settings are refused before threads start.
  yield* attempt("explore", () => casesOf(settings.target));
  yield* exploreOn(yield* openPool, settings);
});

export function exploreOn(
  pool: Pool,
  settings: ExploreSettings,
): Effect.Effect<void, ProgramError | ReaderGone | RuleBroken> {
  const { target, json } = settings;
  const limits = limitsOf(target, { ballots: settings.ballots, slots: settings.slots });
  const began = performance.now();
  const cases = Object.entries(casesOf(target)).map(([name, what]): Case => {
    return { name, what, visited: new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT) };
  });
  const broken = new SharedArrayBuffer(1);
  /** The results of the cases that have ended. */
  const found: (Explored | undefined)[] = cases.map(() => undefined);
  const report = (interrupted: boolean): ExploreReport => ({
    protocol: protocolOf(target),
    ...(target.kind === "exhibit" ? { exhibit: target.name } : {}),
    bounds: found[0]?.bounds ?? {},
    states: cases.reduce((sum, each) => sum + visitedIn(each), 0),
    cases: cases.map((each, index) => {
      return { name: each.name, what: each.what, bounds: found[index]?.bounds ?? {}, states: visitedIn(each) };
    }),
    wallSeconds: rounded((performance.now() - began) / 1000, 3),
    threads: Math.min(pool.threads, cases.length),
    interrupted,
    ...(interrupted && Atomics.load(new Uint8Array(broken), 0) === 1 && { isRuleBroken: true }),
    violations: shortestOf({ target, ...limits }, cases, found),
  });
  const tell = (told: ExploreReport): Effect.Effect<void, ProgramError | ReaderGone> =>
    print(json ? JSON.stringify(told) : showExplored(told));
  const exploring = Effect.scoped(
    Effect.gen(function* () {
      yield* showProgress(cases);
      yield* Effect.forEach(
        cases,
        ({ name, visited }, index) =>
          attempt("explore", async () => {
            found[index] = await pool.run("explore", { target, begins: name, ...limits, visited, broken });
          }),
        { concurrency: pool.threads },
      );
    }),
  );
  return Effect.gen(function* () {
    yield* Effect.onInterrupt(exploring, () => tell(report(true)));
    const told = report(false);
    yield* tell(told);
    if (told.violations.length > 0) return yield* new RuleBroken();
  });
}

export function visitedIn({ visited }: Case): number {
  return Atomics.load(new Int32Array(visited), 0);
}

/** The violation with the fewest steps among all cases. */
function shortestOf(
  explored: Omit<Exploration, "begins">,
  cases: readonly Case[],
  found: readonly (Explored | undefined)[],
): readonly StepsReport[] {
  return found
    .flatMap((result, index) => {
      const violation = result?.violation;
      const begins = cases[index]?.name;
      if (violation === undefined || begins === undefined) return [];
      const way = { ...explored, begins, steps: violation.steps };
      return [{ rule: violation.rule, explored: way, replay: replayCommand(way), play: playCommand(way) }];
    })
    .sort((one, other) => one.explored.steps.length - other.explored.steps.length)
    .slice(0, 1);
}

/** Shows the number of visited states until the scope closes, if stderr is a terminal. */
export const showProgress = Effect.fnUntraced(function* (
  cases: readonly Case[],
): Effect.fn.Return<void, never, Scope.Scope> {
  const line = (): string => cases.map((each) => `${each.name}: ${visitedIn(each)} states`).join("  ");
  const show = yield* openLine(line());
  yield* Effect.acquireRelease(
    Effect.sync(() => setInterval(() => show(line()), progressMs)),
    (timer) => Effect.sync(() => clearInterval(timer)),
  );
});
