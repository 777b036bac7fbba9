/** A thread of the pool. It exports a function for each kind of task. */
import { tasks } from "./tasks.ts";

export const { seeds, shrink, visit, explore, explorePeers } = tasks;
