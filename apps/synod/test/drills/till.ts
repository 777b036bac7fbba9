/** A machine whose code a test edits between two starts, with variables. */
import { defineMachine } from "@synod/machines";

const { TILL_FACTOR = "1", TILL_DEPTH = "1" } = process.env;

const countDown = (depth: number): number => (depth === 0 ? 0 : 1 + countDown(depth - 1));

export const till = defineMachine(import.meta, {
  name: "till",
  version: 1,
  initial: () => ({ sum: 0 }),
  commands: {
    add: (state, amount: number) => (state.sum += Number(TILL_FACTOR) * amount),
    addRandom: (state) => (state.sum += Math.random()),
    recurse: () => countDown(Number(TILL_DEPTH)),
  },
  queries: { sum: ({ sum }) => sum },
});
