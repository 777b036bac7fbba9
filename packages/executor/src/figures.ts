/** What an executor tells operators about its machines. */
import type { Usage } from "./invocations.ts";
import type { Machines } from "./machines.ts";
import { TableCall } from "./tables/table-call.ts";
import type { TableSummary } from "./tables/summaries.ts";

const unused: Usage = { calls: 0, callMs: 0, aborts: 0 };

export interface MachineFigures extends Readonly<Usage> {
  readonly name: string;
  readonly sizeBytes: number;
  readonly tables: readonly TableSummary[];
}

export interface Figures {
  readonly epoch: number;
  readonly machines: readonly MachineFigures[];
}

export function machineFigures(
  machines: Machines,
  usage: ReadonlyMap<string, Usage>,
  tables: ReadonlyMap<string, readonly TableSummary[]>,
): readonly MachineFigures[] {
  return Array.from(machines.names, (name) => ({
    name,
    sizeBytes: machines.summaryOf(name)?.sizeBytes ?? 0,
    tables: tables.get(name) ?? [],
    ...(usage.get(name) ?? unused),
  }));
}

/** What the built-in machines say about their tables, in one object. */
export function builtInFigures(machines: Machines, nowMs: number): object {
  const all = {};
  for (const [machine, each] of machines.builtIn) {
    const tables = machines.find({ machine, version: 0 })?.tables;
    const figuresOf = (state: object | undefined): object | undefined => each.figures?.(state, nowMs, all);
    Object.assign(all, tables === undefined ? figuresOf(undefined) : new TableCall(tables, false).run({}, figuresOf));
  }
  return all;
}
