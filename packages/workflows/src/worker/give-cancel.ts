/** Gives a function its cancel, after the outcomes that it must know of, and spares a clean-up that has begun. */
import type { Routine } from "@synod/calls/internal";
import { partsOfKey, type Arrival, type StepEvent, type StepOutcome } from "../machine/history.ts";
import { cleanUpOf, mayCleanUp, type History } from "./clean-up.ts";
import type { Replay } from "./replay.ts";

/** The outcome of an attempt that the machine does not have. */
export interface Finished {
  readonly key: string;
  readonly outcome: StepOutcome;
  /** What it has emitted, and the machine does not have either. */
  readonly emitted?: readonly StepEvent[];
}

interface CancelledRun {
  readonly history: History;
  readonly arrivals: readonly Arrival[];
  readonly finished: readonly Finished[];
}

/**
 * Returns false if one of these outcomes has ended the function, so that it could not get its cancel.
 *
 * @param trialOf a new replay that has got these entries
 */
export function* giveCancel(
  replay: Replay,
  run: CancelledRun,
  trialOf: (entries: History) => Routine<Replay>,
): Routine<boolean> {
  const given: Finished[] = [];
  // These commands and steps have taken effect, so the function must know of them to undo them.
  for (const { key, outcome } of run.arrivals) {
    if (partsOfKey(key).kind !== "call" || outcome === undefined || replay.ending !== undefined) continue;
    given.push({ key, outcome });
    yield* replay.receive({ key, outcome });
  }
  for (const { key, outcome, emitted = [] } of run.finished) {
    if (!replay.pending.has(key) || replay.ending !== undefined) continue;
    given.push({ key, outcome });
    replay.events = replay.events.concat(emitted);
    yield* replay.settle(key, outcome);
  }
  const { ending, pending } = replay;
  if (ending?.type === "pause") return true;
  const atStake =
    ending === undefined
      ? [...pending].filter(([, each]) => mayCleanUp(each)).map(([key]) => key)
      : given.map(({ key }) => key);
  const entries = [
    ...run.history,
    ...(ending === undefined ? given : []).map(({ key, outcome }) => ({ key, ...outcome })),
  ];
  const cleanUp = atStake.length === 0 ? new Set() : yield* cleanUpOf(entries, trialOf);
  const spared = atStake.filter((key) => cleanUp.has(key));
  if (ending === undefined) yield* replay.cancel(spared);
  else if (spared.length < atStake.length) return false;
  // The clean-up is done. Its cause is no failure of the cancelled run.
  else replay.ending = { ...ending, failedSteps: [] };
  return true;
}
