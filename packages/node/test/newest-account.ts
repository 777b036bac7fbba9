/** A later release of `accounts.ts`, which no longer has the first version. */
import { defineMachine } from "@synod/machines";

export const newest = defineMachine(import.meta, {
  name: "account",
  version: 2,
  initial: () => ({ cents: 0 }),
  commands: { pay: (state, cents: number) => (state.cents += cents - 1) },
  queries: { version: () => 2 },
});
