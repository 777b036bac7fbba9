/** What the steps of a run have emitted: a log with offsets from 0, of which the run keeps the end. */
import { notFound, requireText, requireWhole } from "@synod/machines/internal";
import type { RunName, StepEvent } from "./history.ts";
import { encodeValue, workflowLimits } from "./limits.ts";
import type { EventBatch, StoredRun, WorkflowContext, WorkflowTables } from "./tables.ts";

export interface EventCursor extends RunName {
  /** Undefined for the oldest event that the run has. */
  readonly from?: number | undefined;
  /** That of the page before. */
  readonly token?: string | undefined;
}

export interface EventPage {
  readonly token: string;
  /** The first one may begin before `from`. */
  readonly batches: readonly EventBatch[];
  /** Whether the run has ended, and has no further events. */
  readonly isLast: boolean;
}

/** What a row takes beside its values. */
const batchBytes = 64;
/** A command deletes this many batches, and a timer the rest. */
const pageRows = 500;

interface OpenRun {
  readonly tables: WorkflowTables;
  readonly run: StoredRun;
}

export function emit(
  { tables, run }: OpenRun,
  { key, values, isFirst }: Extract<StepEvent, { readonly type: "emit" }>,
): void {
  const { token, generation = 0 } = run;
  requireWhole("the number of events", values.length, 1);
  for (const value of values) requireText("event", value, workflowLimits.valueBytes);
  const isRepeat = isFirst && tables.emitters.get([token, key]) !== undefined;
  if (isFirst) tables.emitters.put({ token, key, isOutdated: false });
  run.events = (run.events ?? 0) + values.length;
  const batch = tables.events.put({ token, end: run.events, key, generation, values, isRepeat });
  run.eventBytes = (run.eventBytes ?? 0) + sizeOf(batch);
  if (run.eventBytes <= workflowLimits.eventBytes) return;
  for (const oldest of tables.events.rows([token])) {
    tables.events.delete([token, oldest.end]);
    run.eventBytes -= sizeOf(oldest);
    if (run.eventBytes <= workflowLimits.eventBytes) return;
  }
}

/** Another attempt of the step may begin. */
export function outdateEvents({ tables: { emitters }, run }: OpenRun, key: string): void {
  const emitter = run.events === undefined ? undefined : emitters.get([run.token, key]);
  if (emitter?.isOutdated === false) emitters.put({ ...emitter, isOutdated: true });
}

/** The step has its result. If that attempt has emitted nothing, readers must still learn that the earlier events do not count. */
export function endEvents(open: OpenRun, key: string): void {
  const { tables, run } = open;
  const emitter = run.events === undefined ? undefined : tables.emitters.get([run.token, key]);
  if (emitter === undefined) return;
  if (emitter.isOutdated)
    emit(open, { type: "emit", key, values: [encodeValue("an event", undefined)], isFirst: true });
  tables.emitters.delete([run.token, key]);
}

/** @throws RunNotFound; RangeError if the run no longer has the event `from`, or not yet the one before it */
export function events(tables: WorkflowTables, { workflow, id, from, token }: EventCursor): EventPage {
  if (from !== undefined) requireWhole("from", from, 0, Number.MAX_SAFE_INTEGER);
  const run = tables.runs.get([workflow, id]);
  if (run === undefined || (token ?? run.token) !== run.token) throw notFound(workflow, id);
  const { events: count = 0 } = run;
  if (from !== undefined && from > count)
    throw new RangeError(
      `from: the run ${id} has only ${count} events, as after a restore; read them again from the start`,
    );
  const batches: EventBatch[] = [];
  let sizeBytes = 0;
  for (const batch of tables.events.rows([run.token], { from: (from ?? 0) + 1 })) {
    const first = batch.end - batch.values.length;
    if (batches.length === 0 && first > (from ?? first)) {
      const kept = `keeps only its last ${workflowLimits.eventBytes} bytes of events, from the offset ${first} on`;
      throw new RangeError(`the run ${id} ${kept}; leave out from to begin there`);
    }
    if (sizeBytes >= workflowLimits.pageBytes) return { token: run.token, batches, isLast: false };
    batches.push(batch);
    sizeBytes += sizeOf(batch) + 3 * batch.key.length;
  }
  // The attempts of a failed run may still be under way.
  return { token: run.token, batches, isLast: run.outcome !== undefined && run.stage !== "active" };
}

/** Deletes the events of a run that is forgotten. Returns the number of rows that it has deleted at once. */
export function dropEvents(tables: WorkflowTables, token: string, { after }: WorkflowContext): number {
  const page = [...tables.events.rows([token]).take(pageRows)];
  for (const { end } of page) tables.events.delete([token, end]);
  if (page.length === pageRows) after(0).dropEvents(token);
  return page.length;
}

export function forgetEmitters({ emitters }: WorkflowTables, { token, events: count }: Readonly<StoredRun>): void {
  for (const { key } of count === undefined ? [] : emitters.rows([token])) emitters.delete([token, key]);
}

function sizeOf({ values }: EventBatch): number {
  return values.reduce((sum, value) => sum + value.length + 2, batchBytes);
}
