import { DecodeError } from "@synod/wire";
import type { StateMachine } from "./machine.ts";

/** The key of a method that only Synod's own machines have. A thread may load two copies of this module. */
export const unnamedWrites = Symbol.for("synod.machine.unnamedWrites");

interface OwnMachine extends StateMachine {
  [unnamedWrites]?(slot: number): Iterable<string> | undefined;
}

/**
 * The parts that were written in the slot that was just applied, by commands for which `touches` can only report the whole state.
 * Undefined if they are unknown.
 */
export function unnamedWritesOf(machine: OwnMachine, slot: number): Iterable<string> | undefined {
  return machine[unnamedWrites]?.(slot);
}

/** The machine's `touches`, as a function that throws only a DecodeError. Any client could otherwise stop all replicas with one command. */
export function touchesOf(machine: Pick<StateMachine, "touches">): StateMachine["touches"] {
  if (machine.touches === undefined) return undefined;
  return (command, touch) => {
    try {
      machine.touches?.(command, touch);
    } catch (failure) {
      if (failure instanceof DecodeError) throw failure;
      touch(undefined, true);
    }
  };
}
