/** `synod replay`: repeats the run of one seed exactly. */
import { showFaults, writeHistory, type Fault, type Run, type TracedMessage } from "@synod/simulator";
import { showSeconds, watchMessages } from "@synod/world/internal";
import * as Effect from "effect/Effect";
import { writeFile } from "node:fs/promises";
import { ProgramError, RuleBroken, type ReaderGone } from "@synod/cli/failure";
import { print } from "@synod/cli/output";
import { attempt } from "./pool.ts";
import type { SeedRun } from "@synod/museum";
import { showCounts } from "./show.ts";
import { executorOf } from "./targets.ts";
import { brokenRule, type BrokenRule } from "./violation.ts";

export interface ReplaySettings extends SeedRun {
  /** Whether to print each message. */
  readonly messages: boolean;
  /** The file for the history of the clients. */
  readonly history: string | undefined;
  readonly json: boolean;
}

/** The output of `--json`. */
export interface ReplayReport {
  readonly protocol: string;
  readonly exhibit?: string;
  readonly seed: number;
  readonly hash: string;
  readonly events: number;
  readonly simulatedSeconds: number;
  readonly faults: Readonly<Record<string, number>>;
  readonly reached: Readonly<Record<string, number>>;
  /** The faults that had an effect, in the order of their beginning. */
  readonly schedule: readonly Fault[];
  /** Empty, or one violation. */
  readonly violations: readonly BrokenRule[];
  /** The messages in the order of sending, if they were requested. Times are in microseconds. */
  readonly messages?: readonly TracedMessage[];
}

export const replay = Effect.fnUntraced(function* (
  settings: ReplaySettings,
): Effect.fn.Return<void, ProgramError | ReaderGone | RuleBroken> {
  const { seed, only, clients, target, history, json } = settings;
  const messages: TracedMessage[] = [];
  const run = yield* attempt("replay", () =>
    executorOf(settings)({
      seed,
      ...(only === undefined ? {} : { only }),
      ...(clients === undefined ? {} : { clients }),
      ...(settings.messages ? watchMessages((message) => void messages.push(message)) : {}),
    }),
  );
  if (history !== undefined) yield* saveHistory(run, history);
  const report: ReplayReport = {
    protocol: run.protocol,
    ...(target.kind === "exhibit" ? { exhibit: target.name } : {}),
    seed,
    hash: run.hash,
    events: run.events,
    simulatedSeconds: run.simulatedSeconds,
    faults: run.faults,
    reached: run.reached,
    schedule: run.schedule,
    violations: run.violation === undefined ? [] : [brokenRule(run.violation)],
    ...(settings.messages ? { messages } : {}),
  };
  if (!json) for (const message of messages) yield* print(showMessage(message));
  yield* print(json ? JSON.stringify(report) : showReplay(report));
  if (run.violation !== undefined) return yield* new RuleBroken();
});

/** Writes JSON lines: {process, type, f, key, value, time}, with the time in microseconds. */
function saveHistory({ history }: Run, file: string): Effect.Effect<void, ProgramError> {
  return Effect.tryPromise({
    try: () => writeFile(file, writeHistory(history)),
    catch: (cause) => new ProgramError({ message: `replay: --history: ${String(cause)}` }),
  });
}

function showMessage({ at, from, to, kind, ...fields }: TracedMessage): string {
  return `${showSeconds(at)}  ${from} -> ${to}  ${kind} ${JSON.stringify(fields)}`;
}

function showReplay(report: ReplayReport): string {
  const { protocol, exhibit, seed, hash, events, simulatedSeconds, schedule, violations } = report;
  const target = exhibit === undefined ? protocol : `${protocol} with ${exhibit}`;
  return [
    `${target}, seed ${seed}: hash ${hash}, ${events} events, ${simulatedSeconds} s simulated`,
    "",
    schedule.length === 0 ? "no faults" : showFaults(schedule),
    "",
    ...showCounts("faults that had an effect", report.faults),
    "",
    ...showCounts("situations that the run reached", report.reached),
    "",
    ...(violations.length === 0
      ? ["no violation"]
      : violations.flatMap(({ checker, message, atSeconds }) => [
          `${checker}, after ${atSeconds.toFixed(6)} s:`,
          "",
          `  ${message}`,
        ])),
  ].join("\n");
}
