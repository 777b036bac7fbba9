/** Earlier releases kept the timers of a machine among its objects, as a second root. That stays in the journal until the next base. */
import { keySpace } from "../key-spaces.ts";
import type { Rows } from "../rows.ts";
import { Timers, type Timer } from "../timers.ts";

export interface TimersRoot {
  readonly last: number;
  readonly byId: ReadonlyMap<number, Timer>;
}

/** While a machine is being converted, this row has the number of steps that are done, in decimal digits. */
export function progressKeyOf(machine: string): string {
  return keySpace.conversion + machine;
}

export function haveTimersMoved(rows: Rows, machine: string): boolean {
  return new Timers(rows, machine).exists && rows.get(progressKeyOf(machine)) === undefined;
}
