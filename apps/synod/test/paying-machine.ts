/** A user's machine. */
import { defineMachine } from "@synod/machines";

export const account = defineMachine(import.meta, {
  name: "account",
  version: 1,
  initial: () => ({ cents: 0 }),
  commands: { pay: (state, cents: number) => (state.cents += cents) },
  queries: { cents: (state) => state.cents },
});
