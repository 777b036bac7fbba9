/** `synod museum`: puts known bugs back into the code, one at a time, and reports whether the checkers find them. */
import { scriptOf, writeExhibitLink } from "@synod/museum/internal";
import { exhibits, type Exhibit } from "@synod/simulator";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { RuleBroken, type ProgramError, type ReaderGone } from "@synod/cli/failure";
import { print } from "@synod/cli/output";
import { attempt, openPool, type Pool } from "./pool.ts";
import { openMuseumBar } from "./progress.ts";
import { replayCommand } from "./replay-command.ts";
import type { Visited } from "./tasks.ts";

export interface MuseumSettings {
  /** One exhibit; undefined for all. */
  readonly name: string | undefined;
  readonly json: boolean;
}

/** The output of `--json`. */
export interface MuseumReport {
  /** The number of exhibits to run. */
  readonly total: number;
  readonly caught: number;
  /** Whether a signal ended the command early. Then there are fewer exhibits than the total. */
  readonly interrupted: boolean;
  /** The exhibits that were run. */
  readonly exhibits: readonly ExhibitReport[];
}

export interface ExhibitReport {
  readonly name: string;
  readonly protocol: string;
  readonly title: string;
  readonly caught: boolean;
  /** Whether the search used options or faults that were chosen for this bug, instead of the seeds of `synod check`. */
  readonly directed: boolean;
  /** The number of seeds until the bug was caught, or the number that did not catch it. */
  readonly seeds: number;
  /** The checker that caught it; empty when none did. */
  readonly checker: string;
  readonly message: string;
  /** Whether the code without the bug passes the same seeds. */
  readonly unmodifiedPasses: boolean;
  /** The command that repeats the run; empty when the bug was not caught. */
  readonly replay: string;
  /** The command that shows the bug in the playground; empty when the exhibit has no script. */
  readonly play: string;
}

export const museum = Effect.fnUntraced(function* (
  settings: MuseumSettings,
): Effect.fn.Return<void, ProgramError | ReaderGone | RuleBroken, Scope.Scope> {
  yield* museumOn(yield* openPool, settings);
});

/** @param onVisited called after each exhibit */
export function museumOn(
  pool: Pool,
  { name, json }: MuseumSettings,
  onVisited: () => void = () => undefined,
): Effect.Effect<void, ProgramError | ReaderGone | RuleBroken> {
  const shown = exhibits.filter((each) => name === undefined || each.name === name);
  const visited = new Map<string, ExhibitReport>();
  const visiting = Effect.gen(function* () {
    const update = yield* openMuseumBar(shown.length);
    const visit = (exhibit: Exhibit): Effect.Effect<void, ProgramError> =>
      Effect.map(
        attempt("museum", () => pool.run("visit", { exhibit: exhibit.name })),
        (result) => {
          visited.set(exhibit.name, reportOf(exhibit, result));
          update(visited.size, caughtOf([...visited.values()]));
          onVisited();
        },
      );
    yield* Effect.forEach(shown, visit, { concurrency: pool.threads, discard: true });
  });
  const tell = (interrupted: boolean): Effect.Effect<void, ProgramError | ReaderGone> => {
    const reports = shown.flatMap((exhibit) => visited.get(exhibit.name) ?? []);
    const report = { total: shown.length, caught: caughtOf(reports), interrupted, exhibits: reports };
    const story = name === undefined ? "" : shown.map((exhibit) => `${showStory(exhibit)}\n\n`).join("");
    return print(json ? JSON.stringify(report) : `${story}${showMuseum(report)}`);
  };
  return Effect.gen(function* () {
    yield* Effect.onInterrupt(Effect.scoped(visiting), () => tell(true));
    yield* tell(false);
    const isRight = [...visited.values()].every(({ caught, unmodifiedPasses }) => caught && unmodifiedPasses);
    if (!isRight) return yield* new RuleBroken();
  });
}

function caughtOf(reports: readonly ExhibitReport[]): number {
  return reports.filter(({ caught }) => caught).length;
}

function reportOf({ name, title, simulation, options: chosen }: Exhibit, { visit, acquittal }: Visited): ExhibitReport {
  const { caught, seeds, checker, message } = visit;
  const options = { target: { kind: "exhibit", name }, nodes: undefined, faults: undefined } as const;
  const run = { ...options, seed: seeds, only: undefined, clients: undefined };
  return {
    name,
    protocol: simulation.name,
    title,
    caught,
    directed: chosen !== undefined,
    seeds,
    checker,
    message,
    unmodifiedPasses: acquittal.failed === undefined,
    replay: caught ? replayCommand(run) : "",
    play: scriptOf(name) === undefined ? "" : `npx synod play ${writeExhibitLink(name)}`,
  };
}

function showStory({ title, story, source }: Exhibit): string {
  return [title, "", story, "", `Source: ${source}`].join("\n");
}

function showMuseum({ total, caught, interrupted, exhibits: reports }: MuseumReport): string {
  const width = Math.max(...reports.map(({ name }) => name.length));
  const checkers = Math.max(...reports.map(({ checker }) => checker.length), "not caught".length);
  const directed = reports.filter((each) => each.caught && each.directed).length;
  const how =
    directed === 0 ? "" : `, ${directed} of them by a directed search and not by the first seeds of synod check`;
  return [
    ...reports.map((each) =>
      [
        each.name.padEnd(width),
        (each.caught ? each.checker : "not caught").padEnd(checkers),
        `${each.seeds} ${each.seeds === 1 ? "seed" : "seeds"}`,
        ...(each.directed ? ["of a directed search"] : []),
        ...(each.unmodifiedPasses ? [] : ["the correct code fails, too"]),
      ].join("  "),
    ),
    ...(total === 1
      ? reports.flatMap(({ message, replay, play }) => [
          "",
          message,
          "",
          ...[replay, play].filter((line) => line !== ""),
        ])
      : []),
    "",
    interrupted
      ? `INTERRUPTED after ${reports.length} of ${total} exhibits: ${caught} caught until then`
      : `${caught} of ${total} caught${how}`,
  ].join("\n");
}
