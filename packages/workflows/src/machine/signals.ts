/** Stores the signals of a run. Each stays until the instance reports that a wait has taken it. */
import { requireText, notFound } from "@synod/machines/internal";
import { firstSignal, listenersOf, receiversOf } from "./arrivals.ts";
import type { RunName, StoredSignal } from "./history.ts";
import { workflowLimits } from "./limits.ts";
import { nextOrder } from "./open-steps.ts";
import { requireChecked, type Runs } from "./runs.ts";
import { addSignal, sizeOfSignal } from "./stored-signals.ts";

export type SentSignal = RunName & Omit<StoredSignal, "order">;

/** Returns false if the run is completed or cancelled. A failed one keeps it for its retry. */
export function signal(runs: Runs, sent: SentSignal): boolean {
  const { name, value, checked, isAnswer } = sent;
  requireText("signal", name);
  requireText("value", value, workflowLimits.valueBytes);
  const lifecycle = runs.open(sent);
  if (lifecycle === undefined) throw notFound(sent.workflow, sent.id);
  const { run, tables, context } = lifecycle;
  if (run.state === "completed" || run.state === "cancelled") return false;
  const { token, signals = 0 } = run;
  const stored = {
    token,
    name,
    value,
    at: context.now,
    order: nextOrder(run),
    ...(isAnswer === true && { isAnswer }),
    ...(checked && { checked: requireChecked(checked) }),
  };
  const isAwaited =
    receiversOf(tables, run).has(name) ||
    [...listenersOf(tables, run, "step")].some(({ names }) => names.includes(name));
  const isFull = signals >= workflowLimits.signals || run.sizeBytes + sizeOfSignal(stored) > workflowLimits.runBytes;
  // The signal that a run waits for must get in, or the run could never take the others.
  if (isFull && !(isAwaited && firstSignal(tables, run, name) === undefined)) {
    const limits = `${workflowLimits.signals} signals that it has not taken, and ${workflowLimits.runBytes} bytes`;
    throw new RangeError(`the run ${run.id} is full: it may have ${limits}; send the signal when it has taken others`);
  }
  addSignal(tables, run, stored);
  if (isAwaited) lifecycle.wake();
  return true;
}

/** Sends a signal only to the wait that has begun at this time. Returns false unless that still waits for it. */
export function answer(runs: Runs, { since, ...sent }: SentSignal & { readonly since: number }): boolean {
  const lifecycle = runs.open(sent);
  if (lifecycle === undefined || lifecycle.run.outcome !== undefined) return false;
  const { run, tables, steps, context } = lifecycle;
  const { name } = sent;
  const stopped = [...listenersOf(tables, run, "step")].filter(({ names }) => names.includes(name));
  const step = [receiversOf(tables, run).get(name), ...stopped]
    .map((listener) => listener && steps.get(listener.key))
    .find((each) => each?.startedAt === since);
  if (step === undefined || step.names?.some((each) => firstSignal(tables, run, each)) === true) return false;
  const isWait = step.key.startsWith("signal ");
  if (firstSignal(tables, run, name) !== undefined || (isWait && (step.at ?? Infinity) <= context.now)) return false;
  signal(runs, { ...sent, isAnswer: true });
  steps.update(step, (copy) => {
    copy.answer = { name, order: run.news ?? 0 };
    if (isWait) copy.lastError = undefined;
  });
  return true;
}
