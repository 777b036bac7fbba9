/** What the instance of a run is to give its function next, in the order in which it has happened. */
import { sizeOfStep, type Arrival, type News } from "./history.ts";
import { workflowLimits } from "./limits.ts";
import { outcomeOf } from "./open-steps.ts";
import type { Listener, Moment, SignalRow, StoredRun, WorkflowTables } from "./tables.ts";

const nothing: News = { arrivals: [] };

/** The arrivals end at the first news of a wait, because that changes which waits listen. The rest follows when these are settled. */
export function newsOf(tables: WorkflowTables, run: Readonly<StoredRun>, nowMs: number): News {
  const { token, agenda = 0, signals = 0 } = run;
  if (agenda + signals === 0) return nothing;
  const hasSignals = signals > 0;
  const offer = firstOffer(tables, run);
  const stops = hasSignals ? stopsOf(tables, run) : undefined;
  const arrivals: Arrival[] = [];
  let sizeBytes = 0;
  let dueInMs: number | undefined;
  for (const item of agenda === 0 ? [] : tables.agenda.rows([token])) {
    const { key } = item;
    if (item.at > nowMs) dueInMs = item.at - nowMs;
    if (item.at > nowMs || (offer !== undefined && isBefore(offer.signal, item))) break;
    const step = tables.steps.get([token, key]);
    const outcome = step && outcomeOf(step);
    arrivals.push({ key, outcome });
    sizeBytes += sizeOfStep(key, outcome?.value);
    if (sizeBytes >= workflowLimits.pageBytes || key.startsWith("signal ")) return { arrivals, hasSignals, stops };
  }
  if (offer !== undefined) {
    const { name, value, order, checked, isAnswer } = offer.signal;
    arrivals.push({ key: offer.key, outcome: { value, signal: name }, offer: { name, order, checked, isAnswer } });
  }
  return { arrivals, hasSignals, stops, dueInMs };
}

/** By the name of a signal. The latest wait gets it, and those that began together get them in turn. */
export function receiversOf(tables: WorkflowTables, run: Readonly<StoredRun>): ReadonlyMap<string, Listener> {
  const receivers = new Map<string, Listener>();
  for (const wait of listenersOf(tables, run, "signal")) {
    for (const name of wait.names) {
      const { revision = -1, order = 0 } = receivers.get(name) ?? {};
      if (wait.revision > revision || (wait.revision === revision && wait.order < order)) receivers.set(name, wait);
    }
  }
  return receivers;
}

export function listenersOf(
  tables: WorkflowTables,
  { token, listeners = 0 }: Readonly<StoredRun>,
  kind: "signal" | "step",
): Iterable<Listener> {
  return listeners === 0 ? [] : tables.listeners.rows([token], { from: `${kind} `, to: `${kind}!` });
}

export function firstSignal(
  tables: WorkflowTables,
  { token, signals = 0 }: Readonly<StoredRun>,
  name: string,
): SignalRow | undefined {
  return signals === 0 ? undefined : tables.signals.rows([token, name]).next().value;
}

/** The keys of the waits whose signals have arrived. */
export function answeredWaits(tables: WorkflowTables, run: Readonly<StoredRun>): string[] {
  if ((run.signals ?? 0) === 0) return [];
  return [...receiversOf(tables, run)].flatMap(([name, { key }]) => (firstSignal(tables, run, name) ? key : []));
}

/** One signal stops all steps that name it. */
function stopsOf(tables: WorkflowTables, run: Readonly<StoredRun>): string[] | undefined {
  const stopped = [...listenersOf(tables, run, "step")].filter(({ names: [name = ""] }) =>
    firstSignal(tables, run, name),
  );
  return stopped.length === 0 ? undefined : stopped.map(({ key }) => key);
}

function firstOffer(
  tables: WorkflowTables,
  run: Readonly<StoredRun>,
): { readonly key: string; readonly signal: SignalRow } | undefined {
  if ((run.signals ?? 0) === 0) return undefined;
  let first: { readonly key: string; readonly signal: SignalRow } | undefined;
  for (const [name, { key }] of receiversOf(tables, run)) {
    const signal = firstSignal(tables, run, name);
    if (signal !== undefined && (first === undefined || isBefore(signal, first.signal))) first = { key, signal };
  }
  return first;
}

function isBefore(one: Moment, other: Moment): boolean {
  return one.at < other.at || (one.at === other.at && one.order < other.order);
}
