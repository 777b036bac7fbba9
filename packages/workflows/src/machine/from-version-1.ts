/**
 * Version 1 gave each signal to a wait at once, kept no order of news, and knew one failed step of a run.
 * It stored the history under the name `journal`.
 */
import { partsOfKey, type FailedStep } from "./history.ts";
import type { StoredRun, Workflows } from "./run-state.ts";

export function fromVersion1(all: Workflows): Workflows {
  for (const workflow of all.values()) {
    workflow.codes = new Map();
    workflow.lastCode = "";
    workflow.pauses = new Map();
    for (const run of workflow.runs.values()) {
      convert(run);
      for (const [key, { child: id }] of Object.entries(run.open ?? {})) {
        const child = id === undefined ? undefined : all.get(partsOfKey(key).name)?.runs.get(id);
        if (child !== undefined) child.startedBy = run.token;
      }
    }
  }
  return all;
}

function convert(run: StoredRun & { failedStep?: FailedStep | undefined; journal?: string[] }): void {
  Object.assign(run, { history: run.journal });
  delete run.journal;
  if (run.failedStep !== undefined) run.failure = { steps: [run.failedStep], code: "" };
  delete run.failedStep;
  if (run.open === undefined && run.signals === undefined) return;
  const isWait = (key: string): boolean => partsOfKey(key).kind === "signal";
  const signals = [];
  let order = 0;
  for (const key of run.arrived ?? []) {
    const step = run.open?.[key];
    if (step === undefined) continue;
    order += 1;
    if (isWait(key) && step.outcome?.value) {
      // The wait may have lost a race, so its signal is stored again.
      signals.push({ name: partsOfKey(key).name, value: step.outcome.value, order });
      step.outcome = undefined;
    } else step.order = order;
  }
  for (const { name, value } of run.signals ?? []) signals.push({ name, value, order: ++order });
  const arrived = [...(run.arrived ?? [])].filter((key) => !isWait(key));
  const waits = Object.keys(run.open ?? {}).filter(isWait);
  run.news = order;
  run.signals = signals.length > 0 ? signals : undefined;
  run.arrived = arrived.length > 0 ? new Set(arrived) : undefined;
  run.listening = waits.length > 0 ? new Set(waits) : undefined;
}
