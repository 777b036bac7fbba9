/**
 * Bugs of locks: freeing the lock of another client, and failing to distinguish one holder from another.
 */
import { breakLock, takeLock } from "@synod/client/internal/routines";
import type { Exhibit } from "../exhibit.ts";
import { multiWith } from "../parts/multi.ts";

const options: Exhibit["options"] = { locksAndWatches: true, nodes: 3, faults: ["partition", "delay"] };

const freedBlindly: Exhibit = {
  name: "lock-freed-blindly",
  title: "A client that releases its lock frees it, even if another client holds it now",
  story:
    "Spring Integration's lock first checked that the entry in Redis was its own, and then removed it in a second " +
    "step. If the lock expired in between and another client took it, that client's entry was removed, and a third " +
    "client could take the lock as well. The comparison and the change must be one step. In this exhibit, a client " +
    "removes any holder.",
  source: "spring-projects/spring-integration issue 8699 (2023)",
  simulation: multiWith({
    *takeLock(link, ...asked) {
      const lock = yield* takeLock(link, ...asked);
      return {
        key: lock.key,
        token: lock.token,
        get isHeld() {
          return lock.isHeld;
        },
        *free() {
          yield* lock.free();
          yield* breakLock(link, lock.key);
        },
      };
    },
  }),
  options,
};

const tokenOfTheClock: Exhibit = {
  name: "lock-token-of-the-clock",
  title: "The token of a lock is the time at which its holder got it, measured by the holder's clock",
  story:
    "A write of a former holder may arrive after its lock has expired. A resource that remembers the highest token " +
    "can refuse such a write if each holder has a higher token than all earlier ones. Clocks that run at similar " +
    "speed can tell when a lock has expired. But they do not tell which of two holders came later: the second holder " +
    "may have the lower token, and its writes are refused.",
  source: "a mistake made for this museum",
  simulation: multiWith({
    *takeLock(link, ...asked) {
      const lock = yield* takeLock(link, ...asked);
      return {
        key: lock.key,
        token: Math.floor(link.time.now()),
        get isHeld() {
          return lock.isHeld;
        },
        free: () => lock.free(),
      };
    },
  }),
  options,
};

export const lockExhibits: readonly Exhibit[] = [freedBlindly, tokenOfTheClock];
