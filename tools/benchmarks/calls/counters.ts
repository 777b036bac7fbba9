/** The machine whose subscriptions are measured. */
import { defineMachine } from "@synod/machines";

export const counters = defineMachine(import.meta, {
  name: "counters",
  version: 1,
  initial: () => new Map<number, number>(),
  commands: { raise: (state, id: number) => void state.set(id, (state.get(id) ?? 0) + 1) },
  queries: { count: (state, id: number) => state.get(id) },
});
