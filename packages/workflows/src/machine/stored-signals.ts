/** The rows of the signals that a run has not taken. They count for its size. */
import type { StoredSignal } from "./history.ts";
import type { SignalRow, StoredRun, WorkflowTables } from "./tables.ts";

export function addSignal({ signals }: WorkflowTables, run: StoredRun, signal: SignalRow): void {
  signals.put(signal);
  run.signals = (run.signals ?? 0) + 1;
  run.sizeBytes += sizeOfSignal(signal);
}

export function removeSignal({ signals }: WorkflowTables, run: StoredRun, signal: StoredSignal): void {
  signals.delete([run.token, signal.name, signal.order]);
  run.signals = (run.signals ?? 0) - 1;
  run.sizeBytes -= sizeOfSignal(signal);
}

export function sizeOfSignal({ value, checked }: StoredSignal): number {
  return value.length + (checked?.output?.length ?? 0);
}
