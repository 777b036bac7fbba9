/** Reading the configuration and starting a node leave about 25 MB of garbage in the main thread. It then idles, so V8 would keep that memory. */
import { shrinkHeap } from "@synod/actors/internal";
import { setTimeout } from "node:timers";

/** By then, the node has usually loaded all its code. */
const startMs = 2000;

export function freeMemoryAfterStart(): void {
  setTimeout(shrinkHeap, startMs).unref();
}
