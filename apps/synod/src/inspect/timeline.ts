/** A run for people: its steps in the order of their starts, and what gets it going. */
import type { RunStatus, StepStatus } from "@synod/workflows/internal/worker";
import { showTime } from "../time-flag.ts";
import { fields, showData, showDuration, table, type CommandLine } from "./text.ts";

export function showRun(workflow: string, run: RunStatus, commandLine: CommandLine): readonly string[] {
  const { id, state, startedAt, endedAt, input, result, error, signals } = run;
  const steps = [...run.steps, ...run.waitsFor].toSorted((one, other) => one.startedAt - other.startedAt);
  const rows = steps.map((step) => [
    showTime(step.startedAt),
    `${step.kind} ${step.name}`.trimEnd(),
    step.kind === "step" ? step.attempts : "",
    step.endedAt === undefined ? "" : showDuration(step.endedAt - step.startedAt),
    outcomeOf(step, run),
  ]);
  const advice = adviceFor(workflow, run, commandLine);
  return [
    ...fields({
      run: id,
      state,
      started: showTime(startedAt),
      ended: endedAt === undefined ? undefined : showTime(endedAt),
      input: input === undefined ? undefined : showData(input),
      result: result === undefined ? undefined : showData(result),
      error,
      "signals not taken": signals.length === 0 ? undefined : signals.join(", "),
    }),
    "",
    ...table(["started", "step", "attempts", "took", "outcome"], rows, "no steps"),
    ...(advice.length === 0 ? [] : ["", ...advice]),
  ];
}

export function awaitedSignals({ waitsFor }: RunStatus): readonly string[] {
  return [...new Set(waitsFor.filter(({ kind }) => kind === "signal").map(({ name }) => name))];
}

function outcomeOf(step: StepStatus, run: RunStatus): string {
  const { endedAt, isFailed, isTimedOut, error } = step;
  if (isFailed) return `failed: ${error}`;
  const now = endedAt === undefined ? progressOf(step, run) : isTimedOut ? "timed out" : "completed";
  return error === undefined ? now : `${now}; the last failure was ${error}`;
}

function progressOf({ kind, until }: StepStatus, { endedAt }: RunStatus): string {
  if (endedAt !== undefined) return "unfinished";
  if (kind === "step") return until === undefined ? "under way" : `next attempt at ${showTime(until)}`;
  return until === undefined ? "waits" : `waits until ${showTime(until)}`;
}

function adviceFor(workflow: string, run: RunStatus, commandLine: CommandLine): readonly string[] {
  const retry = commandLine("runs retry", workflow, run.id);
  if (run.state === "failed") {
    return [
      `It stays until you retry it, or delete it with: ${commandLine("runs remove", workflow, run.id)}`,
      `When the cause is gone, continue it with: ${retry}`,
    ];
  }
  if (run.state === "paused")
    return [`Remove the cause of its error, mostly by a deploy. It then goes on by itself, or with: ${retry}`];
  const signals = awaitedSignals(run).map((name) => commandLine("runs signal", workflow, run.id, name));
  const isIdle = run.state === "running" && signals.length === 0;
  if (isIdle) return ["If it does not go on, check that an instance defines this workflow, and that no step hangs."];
  return signals.map((line) => `It waits for a signal. Send that with: ${line}`);
}
