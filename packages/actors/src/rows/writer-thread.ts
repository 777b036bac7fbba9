/** The script of the thread that writes a replica's rows, so that commits, syncs and checkpoints hold up no role. */
import { workerData } from "node:worker_threads";
import { serveTasks } from "./writer-channel.ts";

serveTasks(workerData);
