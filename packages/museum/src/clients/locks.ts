/**
 * Bugs of locks: writing to the key of a lock without permission, and failing to distinguish one holder from another.
 */
import { takeLock, type LockStore } from "@synod/client/internal/routines";
import type { Exhibit } from "../exhibit.ts";
import { multiWith } from "../parts/multi.ts";

const options: Exhibit["options"] = { locksAndWatches: true, nodes: 3, faults: ["partition", "delay"] };

/** Whether the value of a lock's key means that nobody holds the lock. */
const isFree = (text: string): boolean => /^{"token":\d+}$/.test(text);

/** Access to the keys of locks. Values for which `isBlind` returns true are written whatever the key contains. */
function writingBlindly(store: LockStore, isBlind: (text: string) => boolean): LockStore {
  return {
    ...store,
    *cas(key, expected, value, given) {
      let there = expected;
      while (!(yield* store.cas(key, there, value, given))) {
        if (!isBlind(value)) return false;
        there = yield* store.get(key, given);
      }
      return true;
    },
  };
}

const freedBlindly: Exhibit = {
  name: "lock-freed-blindly",
  title: "A client that releases its lock frees it, even if another client holds it now",
  story:
    "Spring Integration's lock first checked that the entry in Redis was its own, and then removed it in a second " +
    "step. If the lock expired in between and another client took it, that client's entry was removed, and a third " +
    "client could take the lock as well. The comparison and the change must be one step. In this exhibit, a client " +
    "overwrites any entry.",
  source: "spring-projects/spring-integration issue 8699 (2023)",
  simulation: multiWith({ lockStore: (store) => writingBlindly(store, isFree) }),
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
    *takeLock(store, time, ...asked) {
      const lock = yield* takeLock(store, time, ...asked);
      return {
        key: lock.key,
        token: Math.floor(time.now()),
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
