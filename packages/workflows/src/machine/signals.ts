/** Stores the signals of a run. Each stays until the instance reports that a wait has taken it. */
import { requireText, notFound } from "@synod/machines/internal";
import { firstSignal, listenersOf, receiversOf } from "./arrivals.ts";
import type { RunName, StoredSignal } from "./history.ts";
import type { RunLifecycle } from "./lifecycle.ts";
import { workflowLimits } from "./limits.ts";
import { nextOrder } from "./open-steps.ts";
import { requireChecked, type Runs } from "./runs.ts";

export type SentSignal = RunName & Omit<StoredSignal, "order">;

/** Returns false if the run is completed or cancelled. A failed one keeps it for its retry. */
export function signal(runs: Runs, sent: SentSignal): boolean {
  const { name, value, checked } = sent;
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
    ...(checked && { checked: requireChecked(checked) }),
  };
  const isAwaited =
    receiversOf(tables, run).has(name) ||
    [...listenersOf(tables, run, "step")].some(({ names }) => names.includes(name));
  run.sizeBytes += sizeOfSignal(stored);
  const isFull = signals >= workflowLimits.signals || run.sizeBytes > workflowLimits.runBytes;
  // The signal that a run waits for must get in, or the run could never take the others.
  if (isFull && !(isAwaited && firstSignal(tables, run, name) === undefined)) {
    const limits = `${workflowLimits.signals} signals that it has not taken, and ${workflowLimits.runBytes} bytes`;
    throw new RangeError(`the run ${run.id} is full: it may have ${limits}; send the signal when it has taken others`);
  }
  tables.signals.put(stored);
  run.signals = signals + 1;
  if (isAwaited) lifecycle.wake();
  return true;
}

export function removeSignal({ run, tables }: RunLifecycle, stored: StoredSignal): void {
  tables.signals.delete([run.token, stored.name, stored.order]);
  run.signals = (run.signals ?? 0) - 1;
  run.sizeBytes -= sizeOfSignal(stored);
}

export function sizeOfSignal({ value, checked }: StoredSignal): number {
  return value.length + (checked?.output?.length ?? 0);
}
