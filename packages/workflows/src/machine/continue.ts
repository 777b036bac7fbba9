/** Lets a run begin again with an empty history. It keeps its row, and so its signals, events, children, permit and those who wait for it. */
import { forgetEmitters } from "./events.ts";
import { inputEntry } from "./history.ts";
import type { RunLifecycle } from "./lifecycle.ts";
import { replaceHistory } from "./stored-history.ts";
import { sizeOfSignal } from "./stored-signals.ts";

export function continueWith(lifecycle: RunLifecycle, input: string): void {
  const { run, tables, steps } = lifecycle;
  steps.closeAll();
  replaceHistory(tables, run, [inputEntry(input, undefined, undefined)]);
  forgetEmitters(tables, run);
  run.generation = (run.generation ?? 0) + 1;
  run.starts = 0;
  run.expectedBy = undefined;
  run.sizeBytes = 0;
  for (const signal of (run.signals ?? 0) === 0 ? [] : tables.signals.rows([run.token]))
    run.sizeBytes += sizeOfSignal(signal);
  lifecycle.leave();
}
