/** The threads that run simulations, one for each core. */
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { availableParallelism } from "node:os";
import { Piscina } from "piscina";
import { ProgramError } from "@synod/cli/failure";
import { within } from "./deadline.ts";
import type { TaskKind, Tasks } from "./tasks.ts";

export interface Pool {
  readonly threads: number;
  run<Kind extends TaskKind>(kind: Kind, given: Tasks[Kind]["given"]): Promise<Tasks[Kind]["result"]>;
}

/**
 * The longest time that a task may take, in milliseconds; its thread is ended after that. It is far more than a busy
 * machine needs. Only a run that loops forever at one moment of simulated time reaches it.
 */
const mostTaskMs: Readonly<Record<TaskKind, number>> = {
  ...{ seeds: 120_000, shrink: 1_200_000, visit: 3_600_000 },
  // An exploration shows its progress, so a person can decide whether to wait. The limit is a week.
  ...{ explore: 604_800_000, explorePeers: 604_800_000 },
};

/** Opens the pool. Its threads are ended when the scope closes, even if they are working. */
export const openPool: Effect.Effect<Pool, never, Scope.Scope> = Effect.map(
  Effect.acquireRelease(
    Effect.sync(() => {
      const threads = availableParallelism();
      const script = new URL(`./worker${import.meta.url.endsWith(".ts") ? ".ts" : ".js"}`, import.meta.url);
      const piscina = new Piscina<unknown, unknown>({
        filename: script.href,
        minThreads: threads,
        maxThreads: threads,
        // A waiting thread must sleep in its event loop, so that it can be ended.
        atomics: "disabled",
        recordTiming: false,
      });
      // Errors of a task are reported by its `run`. This event is about other errors: a thread answered while it was
      // being ended, or ended without a task. The pool replaces it.
      piscina.on("error", () => undefined);
      return piscina;
    }),
    (piscina) => Effect.promise(() => piscina.destroy()),
  ),
  (piscina) => ({
    threads: piscina.maxThreads,
    run: <Kind extends TaskKind>(kind: Kind, given: Tasks[Kind]["given"]) =>
      within(
        mostTaskMs[kind],
        (signal) => piscina.run(given, { name: kind, signal }) as Promise<Tasks[Kind]["result"]>,
      ),
  }),
);

/** Converts an error into an error of the program. */
export function attempt<Result>(
  command: string,
  act: () => Result | Promise<Result>,
): Effect.Effect<Result, ProgramError> {
  return Effect.tryPromise({
    try: async () => act(),
    catch: (cause) =>
      new ProgramError({ message: `${command}: ${cause instanceof Error ? cause.message : String(cause)}` }),
  });
}
