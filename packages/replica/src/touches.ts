import { DecodeError } from "@synod/wire";
import type { StateMachine } from "./machine.ts";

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
