/** A state machine whose replicas differ. Worker threads import this module. */
import { jsonMachine } from "@synod/machines";
import { threadId } from "node:worker_threads";

export type Command = number | "threadId" | { readonly onlyInThread: number };

function amountOf(command: Command): number {
  if (typeof command === "object") return command.onlyInThread === threadId ? 1000 : 0;
  return command === "threadId" ? threadId : command;
}

export const newCareless = () =>
  jsonMachine({
    name: "careless/1",
    initial: () => ({ count: 0 }),
    apply: (state, command: Command) => (state.count += amountOf(command)),
    query: (state) => state.count,
  });
