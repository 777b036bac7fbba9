/** A schedule as programs use it. */
import { withoutContext, requireKnown, promiseOf } from "@synod/calls/internal";
import type { CallOptions, Known, ClientOf, Link } from "@synod/calls/internal";
import { requireText } from "@synod/machines/internal";
import type { schedules } from "../machine/schedules.ts";
import { closeDeadlineOf, reporterOf, requireDone, requireFunction, type CloseOptions } from "./handlers.ts";
import { ScheduleLoop } from "./schedule-loop.ts";

interface CronRule {
  /** Five fields from minute to day of the week, or six that begin with the second. */
  readonly cron: string;
  /** A name such as `Europe/Berlin`; `UTC` by default. */
  readonly timeZone?: string | undefined;
  readonly everyMs?: undefined;
}

interface IntervalRule {
  /** Runs are due at the multiples of this since 1970, so 60,000 means at each full minute. */
  readonly everyMs: number;
  readonly cron?: undefined;
  readonly timeZone?: undefined;
}

/** `deadlineMs` and `signal` apply to the call that stores the rule. */
export type ScheduleOptions = (CronRule | IntervalRule) &
  CallOptions & {
    /** Receives errors of the handler with their run, and failed calls. By default they are warnings of the process. */
    readonly onError?: ((error: unknown, run?: ScheduledRun) => unknown) | undefined;
  };

export interface ScheduledRun {
  /** When the run was due. No other run of the schedule has this time. */
  readonly scheduledAt: Date;
  /** Fires when the cluster is closed, or when `close` has waited long enough. */
  readonly signal: AbortSignal;
}

/** A function, or a workflow whose input is `{ scheduledAt }`. */
export type ScheduleHandler =
  | ((run: ScheduledRun) => unknown)
  | { readonly name: string; readonly start: (input: { readonly scheduledAt: Date }) => unknown };

export interface Schedule extends AsyncDisposable {
  /** This instance starts no more runs, and the others continue. Resolves when its present run has ended. */
  close(options?: CloseOptions): Promise<void>;
  /** Removes the schedule from the cluster, so that no instance starts a run until one calls `schedule` again. */
  remove(options?: CallOptions): Promise<void>;
}

const known: Known<ScheduleOptions> = {
  cron: true,
  timeZone: true,
  everyMs: true,
  onError: true,
  deadlineMs: true,
  signal: true,
};

export async function startSchedule(
  client: ClientOf<typeof schedules>,
  link: Link,
  name: string,
  options: ScheduleOptions,
  handler: ScheduleHandler,
): Promise<Schedule> {
  requireText("schedule", name);
  requireKnown("schedule", options, known);
  const isWorkflow = typeof Object(handler).start === "function" && typeof handler.name === "string";
  if (!isWorkflow) requireFunction("schedule", handler);
  const { cron, timeZone, everyMs, onError: given, ...call } = { ...options };
  const onError = reporterOf(`the schedule ${name}`, given);
  // Only programs with a schedule load the cron library.
  const { encodeRule, nextTime } = await import("./rules.ts");
  await client.define({ name, rule: encodeRule({ cron, timeZone, everyMs }) }, call);
  const perform = async (handle: (run: ScheduledRun) => unknown, run: ScheduledRun): Promise<void> => {
    try {
      requireDone(await handle(run));
    } catch (failure) {
      if (!run.signal.aborted) onError(failure, run);
    }
  };
  const loop = new ScheduleLoop(link, {
    name,
    nextTime,
    start:
      typeof handler !== "function"
        ? handler.name
        : (at, signal, ended) =>
            void withoutContext(() => perform(handler, { scheduledAt: new Date(at), signal })).then(ended),
    onError,
  });
  const close = async (closing?: CloseOptions): Promise<void> => promiseOf(loop.close(closeDeadlineOf(closing)));
  return {
    close,
    remove: async (removing) => void (await client.remove({ name }, removing)),
    [Symbol.asyncDispose]: () => close(),
  };
}
