/** `synod bench --goals`: measures the figures for which the project has goals, each cluster in a process of its own. */
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { fork } from "node:child_process";
import { join } from "node:path";
import { ProgramError } from "@synod/cli/failure";
import { openLine } from "@synod/cli/progress-line";
import { makeFolder } from "../bench.ts";
import { copyGoals, costGoals, isReached, putPathGoals, type Figures, type Goal, type GoalsByKept } from "./goals.ts";
import type { Trial } from "./measured-program.ts";

/** A figure, measured with a thread for each node, beside its goal. */
export interface GoalFigure {
  readonly figure: string;
  readonly kept: keyof GoalsByKept;
  readonly measured: number;
  readonly bound: Goal["bound"];
  readonly goal: number;
  readonly reached: boolean;
  /** The same with one thread for all nodes. */
  readonly oneThread: { readonly measured: number; readonly reached: boolean };
}

/** The output of `--goals --json`. */
export interface GoalsReport {
  /** The duration of each measurement. */
  readonly seconds: number;
  readonly figures: readonly GoalFigure[];
}

export interface GoalsSettings {
  readonly seconds: number;
  /** The parent folder for the data of the run. */
  readonly data: string | undefined;
}

const names = ["low load", "1 client", "1 KiB", "64 KiB"] as const satisfies readonly Trial["name"][];
const keptIn = ["durable", "volatile"] as const;

export const measureGoals = Effect.fnUntraced(function* ({
  seconds,
  data: parent,
}: GoalsSettings): Effect.fn.Return<GoalsReport, ProgramError, Scope.Scope> {
  const folder = yield* makeFolder(parent);
  const trials = names.flatMap((name) => keptIn.map((kept) => ({ name, kept })));
  const show = yield* openLine("");
  const figures = yield* Effect.forEach(trials, ({ name, kept }, index) => {
    show(`measuring ${index + 1} of ${trials.length}: ${name}, ${kept}`);
    const measureWith = (placement: Trial["placement"]): Effect.Effect<Figures, ProgramError> => {
      const data = kept === "durable" ? join(folder, `trial-${index}-${placement}`) : undefined;
      return measure({ name, placement, data, seconds });
    };
    return Effect.zipWith(measureWith("node"), measureWith("cluster"), (each, one) => beside(each, one, kept));
  });
  return { seconds, figures: figures.flat() };
});

/** Measures in a new process, which ends with this command. */
export function measure(trial: Trial): Effect.Effect<Figures, ProgramError> {
  return Effect.callback((resume) => {
    const script = new URL(`./measured-program${import.meta.url.endsWith(".ts") ? ".ts" : ".js"}`, import.meta.url);
    const child = fork(script, [JSON.stringify(trial)], { stdio: ["ignore", "ignore", "inherit", "ipc"] });
    const fail = (why: string): void =>
      resume(Effect.fail(new ProgramError({ message: `the measurement "${trial.name}" failed: ${why}` })));
    child.on("message", (figures) => resume(Effect.succeed(figures as Figures)));
    child.on("error", ({ message }) => fail(message));
    child.on("exit", (code, signal) => fail(`its process ended with ${signal ?? `code ${code}`}`));
    return Effect.sync(() => void child.kill());
  });
}

function beside(threadEach: Figures, oneThread: Figures, kept: keyof GoalsByKept): readonly GoalFigure[] {
  const ofEach = new Map(Object.entries(threadEach));
  const ofOne = new Map(Object.entries(oneThread));
  return Object.entries(costGoals).flatMap(([name, goals]) => {
    const each = ofEach.get(name);
    const one = ofOne.get(name);
    if (each === undefined || one === undefined) return [];
    const { figure, bound, value: goal } = goals[kept];
    const judged = (measured: number) => ({ measured, reached: isReached(goals[kept], measured) });
    return [{ figure, kept, ...judged(each), bound, goal, oneThread: judged(one) }];
  });
}

export function showGoals({ figures }: GoalsReport): string {
  const widest = Math.max(...figures.map(({ figure }) => figure.length));
  const row = (figure: string, kept: string, goal: string, ...results: readonly string[]): string =>
    `${figure.padEnd(widest)}  ${kept.padEnd(10)}${goal.padEnd(16)}${results.map((each) => each.padStart(18)).join("")}`.trimEnd();
  const result = ({ measured, reached }: GoalFigure["oneThread"]): string =>
    `${measured} ${reached ? "reached" : " missed"}`;
  const counted = [...Object.values(putPathGoals), copyGoals.durable, copyGoals.volatile];
  return [
    "three nodes in one process",
    row("", "kept", "goal", "a thread each", "one thread"),
    ...figures.map((each) =>
      row(each.figure, each.kept, `${each.bound} ${each.goal}`, result(each), result(each.oneThread)),
    ),
    "In a clone of the repository, `npm run put-path` and `npm run copies` count these, which do not depend on the machine:",
    ...counted.map(({ figure, bound, value }) => row(figure, "", `${bound} ${value}`)),
  ].join("\n");
}
