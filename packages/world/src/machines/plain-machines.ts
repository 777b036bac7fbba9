/** Machines on plain objects, without drafts, records or journals. A command changes copies, which replace the originals if it returns. */
import { newJob, queues } from "@synod/jobs/internal";
import type { CommandContext, MachineDefinition, NewJobOptions } from "@synod/machines/internal";
import type { MachineValues } from "./loaded.ts";
import { convertedRows, plainTable, type PlainRows } from "./plain-table.ts";

export interface PlainMachine {
  readonly code: MachineDefinition;
  readonly roots: MachineValues;
  readonly tables: Readonly<Record<string, PlainRows>>;
}

/** Machines by name. They are never changed, so a model can keep all earlier ones. */
export type PlainMachines = ReadonlyMap<string, PlainMachine>;

export interface PlainCall {
  readonly machine: string;
  readonly name: string;
  readonly input: unknown;
  readonly now: number;
}

/** Runs `initial` or `migrate`. */
export function begun(machines: PlainMachines, code: MachineDefinition): PlainMachines {
  const old = machines.get(code.name);
  const [state, timers] = structuredClone(old?.roots) ?? [code.initial(), { last: 0, byId: new Map() }];
  const tables = Object.entries(code.tables).map(([name, table]) => [
    name,
    convertedRows(old?.tables[name] ?? new Map(), old?.code.version ?? 0, table),
  ]);
  return new Map(machines).set(code.name, {
    code,
    tables: Object.fromEntries(tables),
    roots: [old ? migrated(state, old.code.version, code) : Object(state), timers],
  });
}

/** Each `previous` that is newer than the state converts it first. Each `migrate` is told the version that it gets. */
function migrated(old: unknown, oldVersion: number, code: MachineDefinition): object {
  const steps: MachineDefinition[] = [];
  for (let step: MachineDefinition | undefined = code; step && step.version > oldVersion; step = step.previous)
    steps.unshift(step);
  let state = old;
  let from = oldVersion;
  for (const { migrate, version } of steps) {
    state = migrate?.(state as never, from, undefined as never) ?? state;
    from = version;
  }
  return Object(state);
}

export function withoutTimer(machines: PlainMachines, machine: string, id: number): PlainMachines {
  const { code, roots, tables } = machineOf(machines, machine);
  const byId = new Map(roots[1].byId);
  byId.delete(id);
  return new Map(machines).set(machine, { code, tables, roots: [roots[0], { ...roots[1], byId }] });
}

/** Throws what the query throws. */
export function queried(machines: PlainMachines, { machine, name, input, now }: PlainCall): unknown {
  const found = machineOf(machines, machine);
  return found.code.queries[name]?.(stateOf(found) as never, input as never, { now } as never);
}

/** Throws what the command throws. It must not call its own machine, and its random numbers are those of `Math.random`. */
export function commanded(
  before: PlainMachines,
  { machine, name, input, now }: PlainCall,
): { readonly machines: PlainMachines; readonly answer: unknown } {
  const { code, ...old } = machineOf(before, machine);
  const changed = { code, ...structuredClone(old) };
  const [, timers] = changed.roots;
  let machines = before;
  const call = (other: MachineDefinition, command: string, value: unknown): unknown => {
    const inner = commanded(machines, { machine: other.name, name: command, input: structuredClone(value), now });
    machines = inner.machines;
    return structuredClone(inner.answer);
  };
  const context: Record<Exclude<keyof CommandContext, "workflow">, unknown> = {
    now,
    random: Math.random,
    after: (delayMs: number) =>
      byCommand(code, (command, value) => {
        timers.byId.set(++timers.last, { at: now + Math.max(0, delayMs), command, input: structuredClone(value) });
        return timers.last;
      }),
    cancel: (id: number) => void timers.byId.delete(id),
    machine: (other: MachineDefinition) => byCommand(other, (command, value) => call(other, command, value)),
    // The model does not know how ids are made.
    queue: (queue: string) => ({
      add: (data: unknown, options: NewJobOptions & { readonly id: string }) => ({
        id: options.id,
        isDuplicate: !call(
          queues,
          "add",
          newJob(queue, data, options, () => options.id),
        ),
      }),
    }),
  };
  const answer = code.commands[name]?.(stateOf(changed) as never, structuredClone(input) as never, context as never);
  return { machines: new Map(machines).set(machine, changed), answer };
}

/** The objects, with the tables as further members. */
function stateOf({ code, roots: [state], tables }: PlainMachine): object {
  if (Object.keys(tables).length === 0) return state;
  return new Proxy(state, {
    get(objects, name: string) {
      const table = code.tables[name];
      const rows = tables[name];
      return table && rows ? plainTable(name, table, rows) : Reflect.get(objects, name);
    },
  });
}

function byCommand({ commands }: MachineDefinition, call: (name: string, input: unknown) => unknown): object {
  return Object.fromEntries(Object.keys(commands).map((name) => [name, (input: unknown) => call(name, input)]));
}

function machineOf(machines: PlainMachines, name: string): PlainMachine {
  const machine = machines.get(name);
  if (machine === undefined) throw new Error(`the machine ${name} has not begun`);
  return machine;
}
