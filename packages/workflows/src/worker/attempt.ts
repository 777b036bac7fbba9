/** One attempt of a step. */
import { Cancelled, inContext, Wait, type Time } from "@synod/calls/internal";
import { traceAttempt } from "@synod/jobs/internal/worker";
import { isFinalError, StepTimeout, type ErrorClasses } from "@synod/machines/internal";
import type { AsyncResource } from "node:async_hooks";
import { failureOf } from "../machine/failure.ts";
import { partsOfKey, type StepEvent, type StepOutcome } from "../machine/history.ts";
import { encodeValue } from "../machine/limits.ts";
import type { StepAttempt } from "./types.ts";

export interface StepCode {
  readonly perform: (attempt: StepAttempt) => unknown;
  readonly attempts: number;
  readonly backoffMs: number;
  readonly timeoutMs: number | undefined;
  /** The async context of its `run.step`. */
  readonly context: AsyncResource;
  /** Whether it may begin while the instance closes. */
  readonly isLate: boolean;
}

export interface Attempt {
  readonly hasTimeout: boolean;
  /** Fires its signal. Its outcome then does not count. */
  readonly abort: (reason: unknown) => void;
  /** Fires its signal for a cancel. A result still counts, because the clean-up may need it. `ended` is called only for that. */
  readonly interrupt: (reason: unknown) => void;
  /** Aborts the attempt for `until`. If its function returns within `returnMs`, that is the step's result; otherwise the step has none. */
  readonly stop: (until: string) => void;
  /** Ends when its function has returned. */
  readonly returned: Wait;
}

export interface AttemptPlace {
  readonly workflow: string;
  readonly id: string;
  readonly key: string;
  readonly generation: number;
  readonly attempt: number;
  readonly trace: string | undefined;
  readonly errors: ErrorClasses | undefined;
  readonly time: Time;
  /** False if the lease has run out unnoticed, as when another step has blocked the process. */
  readonly mayStart: () => boolean;
  readonly emit: (value: string, isFirst: boolean) => Promise<void>;
}

/** `step` says that it has not begun, and must be asked for again. */
export type AttemptEnd =
  | { readonly type: "step"; readonly key: string }
  | Extract<StepEvent, { readonly type: "backoff" }>
  | { readonly type: "settle"; readonly key: string; readonly outcome: StepOutcome };

/** An aborted attempt has this long to return, so that what follows does not overtake it. */
export const returnMs = 5000;

/** The `key` that the attempts of a step get. */
export function attemptKeyOf({
  workflow,
  id,
  key,
  generation,
}: Pick<AttemptPlace, "workflow" | "id" | "key" | "generation">): string {
  const { name, count } = partsOfKey(key);
  const parts = [workflow, id, name, generation === 0 ? String(count) : `${generation}.${count}`];
  return parts.map((part) => encodeURIComponent(part.toWellFormed())).join("/");
}

/** Calls `ended` once, unless the attempt is aborted before. */
export function beginAttempt(
  { perform, attempts, backoffMs, timeoutMs, context }: StepCode,
  place: AttemptPlace,
  ended: (event: AttemptEnd) => void,
): Attempt {
  const { workflow, id, key, attempt, trace, errors, time, mayStart } = place;
  const { name } = partsOfKey(key);
  const aborted = new AbortController();
  const returned = new Wait();
  const fire = (reason: unknown): void => context.runInAsyncScope(() => aborted.abort(reason));
  let isOver = false;
  let isInterrupted = false;
  let hasEmitted = false;
  let stoppedBy: string | undefined;
  const end = (event?: AttemptEnd): void => {
    if (isOver) return;
    isOver = true;
    stopTimer?.();
    if (event !== undefined) ended(event);
  };
  const settle = (value: string): void =>
    end({ type: "settle", key, outcome: stoppedBy === undefined ? { value } : { value, signal: stoppedBy } });
  const fail = (thrown: unknown, isFinal = isFinalError(thrown)): void => {
    if (isInterrupted) return end();
    if (stoppedBy !== undefined) return settle("");
    const outcome = failureOf(thrown, errors);
    if (isFinal || attempt >= attempts) end({ type: "settle", key, outcome });
    else end({ type: "backoff", key, error: outcome.error, backoffMs });
  };
  const succeed = (result: unknown): void => {
    try {
      settle(encodeValue(`the result of the step ${name}`, result));
    } catch (failure) {
      // The step has had its effect, and another attempt would return the same.
      fail(failure, true);
    }
  };
  const timeOut = (): void => {
    const error = new StepTimeout(`the step ${name} has not ended within ${timeoutMs} ms (timeoutMs)`);
    fail(error);
    fire(error);
  };
  let stopTimer = timeoutMs === undefined ? undefined : time.every(timeoutMs, timeOut);
  const given: StepAttempt = {
    key: attemptKeyOf(place),
    attempt,
    emit(value) {
      if (isOver) return Promise.resolve();
      const room = place.emit(encodeValue("an event", value), !hasEmitted);
      hasEmitted = true;
      return room;
    },
    // Node creates a signal when it is first used, which takes longer than a short step.
    get signal() {
      return aborted.signal;
    },
  };
  const begin = (): unknown => {
    if (isOver || isInterrupted) return end();
    if (stoppedBy !== undefined) return settle("");
    if (!mayStart()) return end({ type: "step", key });
    const attributes = { "synod.workflow": workflow, "synod.run": id, "synod.attempt": attempt };
    return traceAttempt(`step ${name}`, attributes, trace, () => perform(given));
  };
  // The caller is in the middle of an answer of its session, which the step may use, too.
  void inContext(context, begin)
    .then(succeed, fail)
    .then(() => returned.end());
  const abort = (reason: unknown): void => {
    end();
    fire(reason);
  };
  const interrupt = (reason: unknown): void => {
    isInterrupted = true;
    fire(reason);
  };
  const stop = (until: string): void => {
    stoppedBy = until;
    stopTimer?.();
    stopTimer = time.every(returnMs, () => settle(""));
    fire(new Cancelled({ reason: `the run has got the signal ${until}` }));
  };
  return { hasTimeout: timeoutMs !== undefined, abort, interrupt, stop, returned };
}
