/** A machine for the tests of nodes. Their executors import this module. */
import { defineMachine } from "@synod/machines";

export const account = defineMachine(import.meta, {
  name: "account",
  version: 1,
  initial: () => ({ cents: 0, notes: [] as string[] }),
  commands: {
    pay: (state, cents: number) => (state.cents += cents),
    note: (state, text: string) => state.notes.push(text),
    forget: (state) => void (state.notes = []),
    loop() {
      for (;;);
    },
    recurse: function recurse(): number {
      return recurse() + 1;
    },
    exit: () => process.exit(3),
  },
  queries: { cents: (state) => state.cents },
});
