/**
 * The key-value store, whose learners stand still as long as a folder is there: each puts a file into it. Worker threads
 * import this.
 */
import type { StateMachine } from "@synod/replica";
import { newKeyValueMachine } from "@synod/store";
import { existsSync, watch, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { threadId } from "node:worker_threads";

const folder = process.env["HELD_FOLDER"] ?? "";
const moment = new Int32Array(new SharedArrayBuffer(4));

function hold(): void {
  if (!existsSync(folder)) return;
  writeFileSync(join(folder, String(threadId)), "");
  while (existsSync(folder)) Atomics.wait(moment, 0, 0, 5);
}

export function newHeldMachine(): StateMachine {
  watch(dirname(folder), hold);
  return newKeyValueMachine();
}
