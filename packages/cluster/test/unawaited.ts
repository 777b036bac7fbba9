/** A machine that starts promises. Worker threads import this module. */
import { defineMachine } from "@synod/machines";
import { readFile } from "node:fs/promises";
import { callLater } from "./call-later.ts";

async function check(amount: number): Promise<void> {
  if (amount < 0) throw new RangeError("negative");
}

export const unawaited = defineMachine(import.meta, {
  name: "unawaited",
  version: 1,
  initial: () => ({ count: 0 }),
  commands: {
    add(state, amount: number) {
      void check(amount);
      return (state.count += amount);
    },
    /** The stack of this error names no module. */
    read: (_state, path: string) => void readFile(path),
    /** Stands for a mistake in Synod's own code: the stack of the error has only Synod's functions. */
    failInSynod: (_state, _input: undefined, { after }) => void Promise.resolve(NaN).then(after),
    failInHelper: (_state, _input: undefined, { after }) => void callLater(after.bind(undefined, NaN)),
    listen: () => void process.on("unhandledRejection", () => undefined),
  },
  queries: {},
});
