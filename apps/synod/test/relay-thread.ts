/**
 * Runs relays in a thread of their own. Many callers block the thread of a test for longer than the election timeout, and
 * relays in that thread would cut the connections for as long.
 */
import { openRelay, Way } from "@synod/test-tools/internal";
import { parentPort, workerData } from "node:worker_threads";

export interface Relays {
  readonly delayMs: number;
  readonly routes: readonly { readonly port: number; readonly target: number }[];
}

const { delayMs, routes } = workerData as Relays;
const way = new Way();
way.slow(delayMs);
for (const route of routes) await openRelay({ ...route, waysOf: async () => ({ there: way, back: way }) });
parentPort?.postMessage("listening");
