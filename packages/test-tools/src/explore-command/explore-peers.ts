/** `synod explore peers`. Each case has its own thread. */
import type { Target } from "@synod/museum/internal";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { rounded } from "../bench/measure.ts";
import { attempt, openPool } from "../check/pool.ts";
import { RuleBroken, type ProgramError, type ReaderGone } from "@synod/cli/failure";
import { print } from "@synod/cli/output";
import { showProgress, visitedIn } from "./explore.ts";
import type { ExploreReport } from "../explore/report.ts";
import { showExplored, showSearched } from "../check/show-steps.ts";
import { peerCases } from "../explore/peers/cases.ts";
import type { PeersViolation } from "../explore/peers/search.ts";

/** The output of `--json`. The playground cannot show peers, so a violation has sentences instead of a link. */
export interface PeersReport extends Omit<ExploreReport, "violations"> {
  readonly violations: readonly PeersViolation[];
}

export const exploreAllPeers = Effect.fnUntraced(function* (
  target: Target,
  json: boolean,
): Effect.fn.Return<void, ProgramError | ReaderGone | RuleBroken, Scope.Scope> {
  const pool = yield* openPool;
  const began = performance.now();
  const cases = Object.entries(peerCases).map(([name, { what, bounds }]) => {
    return { name, what, bounds, visited: new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT) };
  });
  /** The violations of the cases that have ended. */
  const ofCases: (PeersViolation | undefined)[] = [];
  const tell = (interrupted: boolean) => {
    const found = ofCases.flatMap((each) => each ?? []);
    const report: PeersReport = {
      protocol: "peers",
      ...(target.kind === "exhibit" ? { exhibit: target.name } : {}),
      bounds: cases[0]?.bounds ?? {},
      states: cases.reduce((sum, each) => sum + visitedIn(each), 0),
      cases: cases.map((each) => ({ name: each.name, what: each.what, bounds: each.bounds, states: visitedIn(each) })),
      wallSeconds: rounded((performance.now() - began) / 1000, 3),
      threads: Math.min(pool.threads, cases.length),
      interrupted,
      violations: found.toSorted((one, other) => one.steps.length - other.steps.length).slice(0, 1),
    };
    return print(json ? JSON.stringify(report) : showPeers(report));
  };
  const searching = Effect.forEach(
    cases,
    ({ name, visited }, index) =>
      attempt("explore", async () => {
        ofCases[index] = await pool.run("explorePeers", { target, begins: name, visited });
      }),
    { concurrency: pool.threads },
  );
  const exploring = Effect.scoped(Effect.andThen(showProgress(cases), searching));
  yield* Effect.onInterrupt(exploring, () => tell(true));
  yield* tell(false);
  if (ofCases.some((each) => each !== undefined)) return yield* new RuleBroken();
});

function showPeers({ violations: [violation], ...report }: PeersReport): string {
  if (violation === undefined) return showExplored({ ...report, violations: [] });
  const { rule, begins, steps } = violation;
  return [
    `peers${report.exhibit === undefined ? "" : ` with ${report.exhibit}`}: ${rule}`,
    ...showSearched(report),
    "",
    `the fewest steps that break the rule when ${begins}:`,
    "",
    ...steps.map((step, index) => `${String(index + 1).padStart(4)}  ${step}`),
    "",
    `VIOLATION: ${rule}`,
  ].join("\n");
}
