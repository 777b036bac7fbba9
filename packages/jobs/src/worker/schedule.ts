/** A schedule as programs use it. */
import { withoutContext, requireKnown, promiseOf } from "@synod/calls/internal";
import type { CallOptions, Known, ClientOf, Link } from "@synod/calls/internal";
import { requireText } from "@synod/machines/internal";
import { jobLimits } from "../limits.ts";
import { encodeData } from "../machine/job-data.ts";
import { encodeRule, nextTime } from "../machine/rules.ts";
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
    /** For a workflow: each run gets these fields beside `scheduledAt`. */
    readonly input?: object | undefined;
    /** Receives errors of the handler with their run, and failed calls. By default they are warnings of the process. */
    readonly onError?: ((error: unknown, run?: ScheduledRun) => unknown) | undefined;
  };

export interface ScheduledRun {
  /** When the run was due. No other run of the schedule has this time. */
  readonly scheduledAt: Date;
  /** Fires when the cluster is closed, or when `close` has waited long enough. */
  readonly signal: AbortSignal;
}

type Scheduled = Pick<ScheduledRun, "scheduledAt">;

/** The key of a method by which a workflow refuses an input that its schema does not accept. */
export const checkInput = Symbol("checkInput");

/** A function, or a workflow whose input is `{ ...input, scheduledAt }`. @typeParam Input the input of that workflow */
export type ScheduleHandler<Input = never> =
  | ((run: ScheduledRun) => unknown)
  | {
      readonly name: string;
      readonly start: (input: Input) => unknown;
      readonly [checkInput]?: (input: object) => unknown;
    };

/** The option `input` that makes, together with `scheduledAt`, the input of a workflow. */
export type ScheduleInput<Input> = [Input] extends [never]
  ? unknown
  : unknown extends Input
    ? unknown
    : InputOption<Input>;

type InputOption<Input> = Input extends object
  ? Omit<Input, "scheduledAt"> & Scheduled extends Input
    ? Record<never, never> extends Omit<Input, "scheduledAt">
      ? { readonly input?: Omit<Input, "scheduledAt"> | undefined }
      : { readonly input: Omit<Input, "scheduledAt"> }
    : { readonly "scheduledAt of the workflow's input must be a Date": never }
  : undefined extends Input
    ? { readonly input?: undefined }
    : { readonly "the workflow's input must be an object": never };

export interface Schedule extends AsyncDisposable {
  /** This instance calls the handler no more. Resolves when its present run has ended. The schedule of a workflow goes on. */
  close(options?: CloseOptions): Promise<void>;
  /** Removes the schedule from the cluster, so that no instance starts a run until one calls `schedule` again. */
  remove(options?: CallOptions): Promise<void>;
}

const known: Known<ScheduleOptions> = {
  cron: true,
  timeZone: true,
  everyMs: true,
  input: true,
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
  const { cron, timeZone, everyMs, input, onError: given, ...call } = { ...options };
  const onError = reporterOf(`the schedule ${name}`, given);
  const rule = encodeRule({ cron, timeZone, everyMs });
  const remove = async (removing?: CallOptions): Promise<void> => void (await client.remove(name, removing));
  if (typeof handler !== "function") {
    const definition = { name, rule, workflow: handler.name, input: encodeInput(input) };
    const checking = handler[checkInput]?.({ ...input, scheduledAt: new Date(nextTime(rule, Date.now())) });
    // Only an asynchronous schema is awaited, so that the last call counts.
    if (checking instanceof Promise) await checking;
    await client.define(definition, call);
    const close = async (closing?: CloseOptions): Promise<void> => void closeDeadlineOf(closing);
    return { close, remove, [Symbol.asyncDispose]: () => close() };
  }
  if (input !== undefined) throw new TypeError("schedule: input applies only to a workflow; leave it out");
  await client.define({ name, rule }, call);
  const perform = async (handle: (run: ScheduledRun) => unknown, run: ScheduledRun): Promise<void> => {
    try {
      requireDone(await handle(run));
    } catch (failure) {
      if (!run.signal.aborted) onError(failure, run);
    }
  };
  const loop = new ScheduleLoop(link, {
    name,
    start: (at, signal, ended) =>
      void withoutContext(() => perform(handler, { scheduledAt: new Date(at), signal })).then(ended),
    onError,
  });
  const close = async (closing?: CloseOptions): Promise<void> => promiseOf(loop.close(closeDeadlineOf(closing)));
  return { close, remove, [Symbol.asyncDispose]: () => close() };
}

/** @throws TypeError, RangeError */
function encodeInput(input: unknown): string | undefined {
  if (input === undefined) return undefined;
  if (Object.prototype.toString.call(input) !== "[object Object]" || "scheduledAt" in Object(input))
    throw new TypeError("input: expected a plain object without scheduledAt, which each run gets beside its fields");
  const maxBytes = jobLimits.scheduleInputBytes;
  return encodeData(input, { maxBytes, refusal: () => new RangeError(`input: expected at most ${maxBytes} bytes`) });
}
