/** A state machine in place of the store, whose code a test edits between two starts, with variables. */
import { jsonMachine } from "@synod/machines";

const { TILL_FACTOR = "1", TILL_MAX_DEPTH = "Infinity", TILL_EXTRA_DEPTH = "0" } = process.env;

export type Command = number | "random" | { readonly depth: number };

const countDown = (depth: number): number => (depth === 0 ? 0 : 1 + countDown(depth - 1));

export const newTill = () =>
  jsonMachine({
    name: "till/1",
    initial: () => ({ sum: 0 }),
    apply(state, command: Command) {
      if (command === "random") return (state.sum += Math.random());
      if (typeof command === "number") return (state.sum += Number(TILL_FACTOR) * command);
      if (command.depth > Number(TILL_MAX_DEPTH)) throw new Error("it is too deep");
      return countDown(command.depth + Number(TILL_EXTRA_DEPTH));
    },
    query: ({ sum }) => sum,
  });
