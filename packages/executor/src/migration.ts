/** The data with which a version of a machine begins. */
import type { MachineDefinition } from "@synod/machines/internal";
import { messageOf } from "@synod/replica/internal";
import { exactKindOf, isObject } from "@synod/values/internal";
import { checkedInput } from "./functions.ts";
import type { Roots } from "./machine.ts";

/** Throws what the user's code throws. */
export function firstRoots({ initial }: MachineDefinition): Roots {
  return [asState(initial()), { last: 0, byId: new Map() }];
}

/** May change the old state. Throws what the user's code throws, or why the data do not fit the new version. */
export function migratedRoots(code: MachineDefinition, [state, timers]: Roots, from: number): Roots {
  for (const { command, input } of timers.byId.values()) {
    try {
      if (!Object.hasOwn(code.commands, command)) throw new TypeError("there is no such command");
      checkedInput(code, command, input);
    } catch (cause) {
      const advice = "keep the command and its input until these timers have run";
      throw new TypeError(`a timer waits for the command ${command}, but ${messageOf(cause)}; ${advice}`, { cause });
    }
  }
  return [migrated(code, state, from), timers];
}

function migrated(code: MachineDefinition, state: object, from: number): object {
  const { version, previous, migrate } = code;
  if (from === version) return state;
  if (previous !== undefined && previous.version >= from) {
    const before = migrated(previous, state, from);
    return migrate === undefined ? before : asState(migrate(before as never, previous.version));
  }
  if (from < version - 1 && (migrate?.length ?? 0) < 2) {
    throw new TypeError(`the state has version ${from}; write migrate(old, from), which handles that version too`);
  }
  if (migrate !== undefined) return asState(migrate(state as never, from));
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

function asState(value: unknown): object {
  if (isObject(value)) return value;
  throw new TypeError(`the state must be an object, array, map or set, got ${String(value)}`);
}
