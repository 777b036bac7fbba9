import { setImmediate } from "node:timers/promises";
import type { Pool } from "../src/check/pool.ts";
import { tasks } from "../src/check/tasks.ts";

/** Runs the tasks in this thread. New threads would first load the simulator, which takes longer than a few seeds. */
export const poolHere: Pool = {
  threads: 1,
  async run(kind, given) {
    // Waits once, so that an interruption can arrive as it does with threads.
    await setImmediate();
    return tasks[kind](given);
  },
};
