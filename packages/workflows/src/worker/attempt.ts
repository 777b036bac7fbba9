/** One attempt of a step. */
import { inContext, Wait, type Time } from "@synod/calls/internal";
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
  /** Ends when its function has returned. */
  readonly returned: Wait;
}

export interface AttemptPlace {
  readonly workflow: string;
  readonly id: string;
  readonly key: string;
  readonly attempt: number;
  readonly errors: ErrorClasses | undefined;
  readonly time: Time;
  /** False if the lease has run out unnoticed, as when another step has blocked the process. */
  readonly mayStart: () => boolean;
}

/** `step` says that it has not begun, and must be asked for again. */
export type AttemptEnd =
  | { readonly type: "step"; readonly key: string }
  | Extract<StepEvent, { readonly type: "backoff" }>
  | { readonly type: "settle"; readonly key: string; readonly outcome: StepOutcome };

/** Calls `ended` once, unless the attempt is aborted before. */
export function beginAttempt(
  { perform, attempts, backoffMs, timeoutMs, context }: StepCode,
  { workflow, id, key, attempt, errors, time, mayStart }: AttemptPlace,
  ended: (event: AttemptEnd) => void,
): Attempt {
  const { name, count } = partsOfKey(key);
  const aborted = new AbortController();
  const returned = new Wait();
  const fire = (reason: unknown): void => context.runInAsyncScope(() => aborted.abort(reason));
  let isOver = false;
  let isInterrupted = false;
  const end = (event?: AttemptEnd): void => {
    if (isOver) return;
    isOver = true;
    stopTimer?.();
    if (event !== undefined) ended(event);
  };
  const fail = (thrown: unknown, isFinal = isFinalError(thrown)): void => {
    if (isInterrupted) return end();
    const outcome = failureOf(thrown, errors);
    if (isFinal || attempt >= attempts) end({ type: "settle", key, outcome });
    else end({ type: "backoff", key, error: outcome.error, backoffMs });
  };
  const succeed = (result: unknown): void => {
    try {
      end({ type: "settle", key, outcome: { value: encodeValue(`the result of the step ${name}`, result) } });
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
  const stopTimer = timeoutMs === undefined ? undefined : time.every(timeoutMs, timeOut);
  const given: StepAttempt = {
    key: [workflow, id, name, String(count)].map((part) => encodeURIComponent(part.toWellFormed())).join("/"),
    attempt,
    // Node creates a signal when it is first used, which takes longer than a short step.
    get signal() {
      return aborted.signal;
    },
  };
  const begin = (): unknown => {
    if (isOver || isInterrupted) return end();
    return mayStart() ? perform(given) : end({ type: "step", key });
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
  return { hasTimeout: timeoutMs !== undefined, abort, interrupt, returned };
}
