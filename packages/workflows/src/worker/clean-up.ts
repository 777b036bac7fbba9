/**
 * Finds the steps that a cancel must spare, because the function is in a `catch` or `finally` already. No promise shows that, so
 * trial replays find out. They perform nothing: each step that has no stored outcome gives `undefined`.
 */
import type { Routine } from "@synod/calls/internal";
import type { Pending } from "./question.ts";
import type { Replay, StoredSteps } from "./replay.ts";

export type History = StoredSteps["history"];

/** A clean-up is found if it has at most this many steps. */
const maxSteps = 16;

/**
 * The keys that the function would also have asked for if the cancel had come earlier, on its way to throw that cancel. Also those
 * on its way to throw an error that it has got.
 *
 * @param replayOf a new replay that has got these entries
 */
export function* cleanUpOf(history: History, replayOf: (entries: History) => Routine<Replay>): Routine<Set<string>> {
  const found = new Set<string>();
  for (let back = 0; back <= Math.min(maxSteps, history.length); back++) {
    const trial = yield* replayOf(history.slice(0, history.length - back));
    if (trial.ending !== undefined) continue;
    if (back > 0) yield* trial.cancel([]);
    const asked = yield* finish(trial, history.slice(history.length - back));
    if (trial.hasRethrown) for (const key of asked) found.add(key);
  }
  return found;
}

/** A wait for a signal is no clean-up, and the machine cancels children by itself. */
export function mayCleanUp({ ask: { type } }: Pending): boolean {
  return type === "step" || type === "call" || type === "sleep";
}

/** Returns the keys whose outcomes the trial has got. */
function* finish(trial: Replay, stored: History): Routine<string[]> {
  const asked: string[] = [];
  while (trial.ending === undefined && asked.length < maxSteps) {
    const [key] = trial.pending.entries().find(([, pending]) => mayCleanUp(pending)) ?? [];
    if (key === undefined) break;
    asked.push(key);
    yield* trial.settle(key, stored.find((entry) => entry.key === key) ?? { value: "" });
  }
  return asked;
}
