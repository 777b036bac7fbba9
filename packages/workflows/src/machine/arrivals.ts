/** What the instance of a run is to give its function next, in the order in which it has happened. */
import { partsOfKey, sizeOfStep, type Arrival, type StoredSignal } from "./history.ts";
import { workflowLimits } from "./limits.ts";
import type { StoredRun } from "./run-state.ts";

interface Ordered {
  readonly order: number;
  readonly arrival: Arrival;
}

/** The list ends at the first news of a wait, because that changes which waits listen. The rest follows when these are settled. */
export function arrivalsOf(run: StoredRun): Arrival[] {
  const ofWait = firstNewsOfWaits(run);
  const arrivals: Arrival[] = [];
  let sizeBytes = 0;
  for (const key of run.arrived ?? []) {
    const { outcome, order = 0 } = run.open?.[key] ?? {};
    if (ofWait !== undefined && ofWait.order < order) break;
    arrivals.push({ key, outcome });
    sizeBytes += sizeOfStep(key, outcome?.value);
    if (sizeBytes >= workflowLimits.pageBytes) return arrivals;
  }
  return ofWait === undefined ? arrivals : [...arrivals, ofWait.arrival];
}

/** The latest wait gets a signal. Those that began together get them in turn. */
export function receiverOf({ listening, open }: StoredRun, signalName: string): string | undefined {
  let latest: { readonly key: string; readonly revision: number } | undefined;
  for (const key of listening ?? []) {
    const { names = [partsOfKey(key).name], revision = 0 } = open?.[key] ?? {};
    if (names.includes(signalName) && revision > (latest?.revision ?? 0)) latest = { key, revision };
  }
  return latest?.key;
}

function firstNewsOfWaits(run: StoredRun): Ordered | undefined {
  if (run.listening === undefined) return undefined;
  let first = firstOffer(run);
  for (const key of run.listening) {
    const { outcome: timeout, order = Infinity } = run.open?.[key] ?? {};
    if (order < (first?.order ?? Infinity)) first = { order, arrival: { key, outcome: timeout } };
  }
  return first;
}

function firstOffer(run: StoredRun): Ordered | undefined {
  const unwanted = new Set<string>();
  for (const signal of run.signals ?? []) {
    const key = unwanted.has(signal.name) ? undefined : receiverOf(run, signal.name);
    if (key !== undefined) return offerOf(key, signal);
    unwanted.add(signal.name);
  }
  return undefined;
}

function offerOf(key: string, { name, value, order, checked }: StoredSignal): Ordered {
  return { order, arrival: { key, outcome: { value, signal: name }, offer: { order, checked } } };
}
