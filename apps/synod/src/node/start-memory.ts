/** Reading the configuration and starting a node leave about 25 MB of garbage in the main thread. It then idles, so V8 would keep that memory. */
import { setTimeout } from "node:timers";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/** By then, the node has usually loaded all its code. */
const startMs = 2000;

export function freeMemoryAfterStart(): void {
  setTimeout(collectGarbage, startMs).unref();
}

function collectGarbage(): void {
  // Only contexts that are created meanwhile get the function.
  setFlagsFromString("--expose-gc");
  runInNewContext('gc({ type: "major", execution: "sync", flavor: "last-resort" })');
  setFlagsFromString("--no-expose-gc");
}
