/** Two versions of a machine. Worker threads import this module. */
import { defineMachine } from "@synod/machines";

export const account = defineMachine(import.meta, {
  name: "account",
  version: 1,
  initial: () => ({ cents: 0 }),
  commands: { pay: (state, cents: number) => (state.cents += cents) },
  queries: { version: () => 1 },
});

export const upgraded = defineMachine(import.meta, {
  name: "account",
  version: 2,
  previous: account,
  initial: () => ({ cents: 0 }),
  commands: { pay: (state, cents: number) => (state.cents += cents - 1) },
  queries: { version: () => 2 },
});
