/** A machine whose code a test edits between two starts, with variables. */
import { defineMachine } from "@synod/machines";

const { TILL_VERSION = "1", TILL_FACTOR = "1" } = process.env;

export const till = defineMachine(import.meta, {
  name: "till",
  version: Number(TILL_VERSION),
  initial: () => ({ sum: 0 }),
  commands: {
    add: (state, amount: number) => (state.sum += Number(TILL_FACTOR) * amount),
    addRandom: (state) => (state.sum += Math.random()),
  },
  queries: { sum: ({ sum }) => sum },
});
