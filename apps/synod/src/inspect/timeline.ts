/** A run for people: its steps in the order of their starts, and what gets it going. */
import { visible } from "@synod/calls/internal";
import type { RunStatus, StepStatus } from "@synod/workflows/internal/worker";
import { showTime } from "../time-flag.ts";
import { fields, showData, showDuration, showLimit, shortData, table, type CommandLine } from "./text.ts";

const shownChildren = 10;

export function showRun(
  workflow: string,
  run: RunStatus,
  commandLine: CommandLine,
  retryRefusal?: string,
): readonly string[] {
  const { id, state, startedAt, endedAt, input, result, error, tags, limit, parent, children, continuations, inbox } =
    run;
  const steps = [...run.steps, ...run.waitsFor].toSorted((one, other) => one.startedAt - other.startedAt);
  const rows = steps.map((step) => [
    showTime(step.startedAt),
    `${step.kind} ${step.name} ${step.child ?? ""}`.trimEnd(),
    step.kind === "step" ? step.attempts : "",
    step.endedAt === undefined ? "" : showDuration(step.endedAt - step.startedAt),
    outcomeOf(step, run),
  ]);
  const advice = adviceFor(workflow, run, commandLine, retryRefusal);
  return [
    ...fields({
      run: id,
      state,
      "waits for": limit && showLimit(limit),
      tags: listOf(Object.entries(tags).map(([name, value]) => `${name}=${value}`)),
      parent: parent && `${parent.workflow} ${parent.id}`,
      children: listOf(
        children.slice(0, shownChildren).map((child) => `${child.workflow} ${child.id}`),
        children.length,
      ),
      continuations: continuations === 0 ? undefined : continuations,
      started: showTime(startedAt),
      ended: endedAt === undefined ? undefined : showTime(endedAt),
      input: input === undefined ? undefined : showData(input),
      result: result === undefined ? undefined : showData(result),
      error,
      "signals not taken": listOf(inbox.map(({ name, value }) => `${name} ${shortData(value)}`)),
    }),
    "",
    ...table(["started", "step", "attempts", "took", "outcome"], rows, "no steps"),
    ...(advice.length === 0 ? [] : ["", ...advice]),
  ];
}

export function awaitedSignals({ waitsFor }: RunStatus): readonly string[] {
  return [...new Set(waitsFor.flatMap(({ signals }) => signals))];
}

function listOf(items: readonly string[], total = items.length): string | undefined {
  return total === 0 ? undefined : items.join(", ") + (total > items.length ? ` and ${total - items.length} more` : "");
}

function outcomeOf(step: StepStatus, run: RunStatus): string {
  const { endedAt, isFailed, error } = step;
  if (isFailed) return `failed: ${error}`;
  const now = endedAt === undefined ? progressOf(step, run) : endOf(step);
  return error === undefined ? now : `${now}; the last failure was ${error}`;
}

function endOf({ kind, name, isTimedOut, signal, result }: StepStatus): string {
  if (isTimedOut) return "timed out";
  let end = "completed";
  if (signal !== undefined && (kind === "step" || signal !== name))
    end = `${kind === "step" ? "stopped" : end} by ${signal}`;
  return result === undefined ? end : `${end}: ${shortData(result)}`;
}

function progressOf({ kind, until, limit }: StepStatus, { endedAt }: RunStatus): string {
  if (endedAt !== undefined) return "unfinished";
  if (limit !== undefined) return `waits for ${showLimit(limit)}`;
  if (kind === "step") return until === undefined ? "under way" : `next attempt at ${showTime(until)}`;
  return until === undefined ? "waits" : `waits until ${showTime(until)}`;
}

function adviceFor(
  workflow: string,
  run: RunStatus,
  commandLine: CommandLine,
  retryRefusal?: string,
): readonly string[] {
  const retry = commandLine("runs retry", workflow, run.id);
  const remove = commandLine("runs remove", workflow, run.id);
  if (retryRefusal !== undefined) return [`A retry is refused: ${visible(retryRefusal)}`, `Delete it with: ${remove}`];
  if (run.state === "failed") {
    return [
      `It stays until you retry it, or delete it with: ${remove}`,
      `When the cause is gone, continue it with: ${retry}`,
    ];
  }
  if (run.state === "paused")
    return [`Remove the cause of its error, mostly by a deploy. It then goes on by itself, or with: ${retry}`];
  if (run.isUnserved) return ["No instance works on this workflow. Start one that defines it."];
  if (run.backoff !== undefined) return [`A step has failed. When the cause is gone, try it now with: ${retry}`];
  const signals = awaitedSignals(run).map((name) => commandLine("runs signal", workflow, run.id, name));
  const isIdle = run.state === "running" && signals.length === 0;
  if (isIdle) return ["If it does not go on, check that an instance defines this workflow, and that no step hangs."];
  return signals.map((line) => `It waits for a signal. Send that with: ${line}`);
}
