/** The data with which a version of a machine begins. */
import type { MachineDefinition } from "@synod/machines/internal";
import { messageOf } from "@synod/replica/internal";
import { exactKindOf, isObject } from "@synod/values/internal";
import { checkedInput } from "./functions.ts";
import { TableCall, type StoredTables } from "./tables/table-call.ts";
import type { Timers } from "./timers.ts";

/** Gives the machine the tables of a version. */
type Deploy = (code: MachineDefinition) => StoredTables;

/** Throws what the user's code throws. */
export function firstState(code: MachineDefinition, deploy: Deploy): object {
  deploy(code);
  return besideTables(asState(code.initial()), code);
}

/** May change the old state. Throws what the user's code throws, or why the data do not fit the new version. */
export function migratedState(
  code: MachineDefinition,
  state: object,
  timers: Timers,
  from: number,
  deploy: Deploy,
): object {
  for (const [, { command, input }] of timers.all()) {
    try {
      if (!Object.hasOwn(code.commands, command)) throw new TypeError("there is no such command");
      checkedInput(code, command, input);
    } catch (cause) {
      const advice = "keep the command and its input until these timers have run";
      throw new TypeError(`a timer waits for the command ${command}, but ${messageOf(cause)}; ${advice}`, { cause });
    }
  }
  return besideTables(migrated(code, state, from, deploy), code);
}

function migrated(code: MachineDefinition, state: object, from: number, deploy: Deploy): object {
  const { version, previous, migrate } = code;
  const hasPrevious = from < version && previous !== undefined && previous.version >= from;
  // The tables may differ although the version is the same, and only the new code must fit them.
  const before = hasPrevious && previous.version > from ? migrated(previous, state, from, deploy) : state;
  const tables = deploy(code);
  if (from === version) return state;
  const hasOnlyTables = (): boolean => tables.size > 0 && isEmpty(asState(code.initial()));
  const needsNothing = migrate === undefined && isEmpty(state) && hasOnlyTables();
  if (!hasPrevious && from < version - 1 && (migrate?.length ?? 0) < 2 && !needsNothing) {
    throw new TypeError(`the state has version ${from}; write migrate(old, from), which handles that version too`);
  }
  if (migrate !== undefined) {
    const result = new TableCall(tables, true).run({}, (members) =>
      migrate(before as never, hasPrevious ? previous.version : from, members as never),
    );
    return result === undefined && hasOnlyTables() ? {} : asState(result);
  }
  if (hasPrevious) return before;
  const lacking = differenceOf(state, asState(code.initial()));
  if (lacking !== undefined) throw new TypeError(`the state of version ${from} ${lacking}; add migrate`);
  return state;
}

/** Notices a forgotten `migrate`, as far as the outermost object shows it. */
function differenceOf(state: object, initial: object): string | undefined {
  if (exactKindOf(state) !== exactKindOf(initial))
    return `is of the kind ${exactKindOf(state)}, and no longer ${exactKindOf(initial)}`;
  const fields = Array.isArray(initial) ? [] : Object.entries(initial);
  const [field] = fields.find(([key, value]) => value !== undefined && !Object.hasOwn(state, key)) ?? [];
  return field && `lacks the field ${field}`;
}

function isEmpty(state: object): boolean {
  return exactKindOf(state) === "object" && Object.keys(state).length === 0;
}

/** @throws TypeError if the tables cannot be members of it */
function besideTables(state: object, { tables }: MachineDefinition): object {
  for (const name of Object.keys(tables)) {
    if (exactKindOf(state) !== "object") throw new TypeError("beside tables, the state must be a plain object");
    if (Object.hasOwn(state, name))
      throw new TypeError(
        `${name} is both a table and a field of the state; let migrate move its data, and leave the field out`,
      );
  }
  return state;
}

function asState(value: unknown): object {
  if (isObject(value)) return value;
  throw new TypeError(`the state must be an object, array, map or set, got ${String(value)}`);
}
