/**
 * A wiped member that lists only itself forms a new cluster, and a restored one serves, unless an old member calls it in time.
 * A round of a peer is too slow for
 * that, because it waits for silent members and for a majority. So these calls run beside the rounds.
 */
import { showPlace, type Place } from "@synod/transports/internal/network";
import { clearInterval, setInterval } from "node:timers";

const intervalMs = 1000;

/** Calls each place again and again, unless its last call still waits. Returns the function that ends this. */
export function keepCalling(places: () => readonly Place[], call: (place: Place) => Promise<unknown>): () => void {
  const waiting = new Set<string>();
  const timer = setInterval(() => {
    for (const place of places()) {
      const address = showPlace(place);
      if (waiting.has(address)) continue;
      waiting.add(address);
      // The next round makes the same call, and reports a failure.
      const done = (): void => void waiting.delete(address);
      call(place).then(done, done);
    }
  }, intervalMs);
  return () => clearInterval(timer);
}
