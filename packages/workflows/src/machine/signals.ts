/** Stores the signals of a run. Each stays until the instance reports that a wait has taken it. */
import { requireText, notFound } from "@synod/machines/internal";
import { receiverOf } from "./arrivals.ts";
import type { RunName, StoredSignal } from "./history.ts";
import { workflowLimits } from "./limits.ts";
import { RunLifecycle, requireChecked, type WorkflowContext, type Workflows } from "./run-state.ts";

export type SentSignal = RunName & Omit<StoredSignal, "order">;

/** Returns false if the run is completed or cancelled. A failed one keeps it for its retry. */
export function signal(all: Workflows, sent: SentSignal, context: WorkflowContext): boolean {
  const { name, value, checked } = sent;
  requireText("signal", name);
  requireText("value", value, workflowLimits.valueBytes);
  const lifecycle = RunLifecycle.of(all, sent, context);
  if (lifecycle === undefined) throw notFound(sent.workflow, sent.id);
  const { run } = lifecycle;
  if (run.state === "completed" || run.state === "cancelled") return false;
  const stored = { name, value, checked: checked && requireChecked(checked), order: lifecycle.nextOrder() };
  const key = receiverOf(run, name);
  // The signal that a run waits for must get in, or the run could never take the others.
  const isAwaited = key !== undefined && run.signals?.some((each) => each.name === name) !== true;
  run.sizeBytes += sizeOfSignal(stored);
  const isFull = (run.signals?.length ?? 0) >= workflowLimits.signals || run.sizeBytes > workflowLimits.runBytes;
  if (isFull && !isAwaited) {
    const limits = `${workflowLimits.signals} signals that it has not taken, and ${workflowLimits.runBytes} bytes`;
    throw new RangeError(`the run ${run.id} is full: it may have ${limits}; send the signal when it has taken others`);
  }
  (run.signals ??= []).push(stored);
  if (key !== undefined) lifecycle.wake();
  return true;
}

export function sizeOfSignal({ value, checked }: StoredSignal): number {
  return value.length + (checked?.output?.length ?? 0);
}
