/** A user's machine. A test changes what it does, as an edit of its code would. */
import { defineMachine } from "@synod/machines";

export const account = defineMachine(import.meta, {
  name: "account",
  version: 1,
  initial: () => ({ cents: 0 }),
  commands: {
    pay(state, cents: number) {
      if (process.env["TEST_REJECTS"] !== undefined) void Promise.reject(new Error("no receipt"));
      return (state.cents += cents - Number(process.env["TEST_FEE"] ?? 0));
    },
  },
  queries: { cents: (state) => state.cents },
});
