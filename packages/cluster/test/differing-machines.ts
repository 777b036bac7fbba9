/** Machines whose replicas differ. Worker threads import this module. */
import { defineMachine } from "@synod/machines";
import { threadId } from "node:worker_threads";

export const careless = defineMachine(import.meta, {
  name: "careless",
  version: 1,
  initial: () => ({ count: 0 }),
  commands: {
    add: (state, amount: number) => (state.count += amount),
    addInThread: (state, thread: number) => (state.count += thread === threadId ? 1000 : 0),
    addThreadId: (state) => (state.count += threadId),
  },
  queries: { count: (state) => state.count },
});
