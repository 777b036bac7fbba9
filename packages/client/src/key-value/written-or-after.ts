/**
 * Waits for a write to one key.
 */
import { byteString } from "@synod/wire/internal";
import { ChangesMissed } from "../errors.ts";
import type { LockStore } from "./lock-store.ts";
import { onAbort } from "../base/abort-listeners.ts";
import { nextOf, type Routine } from "../base/routine.ts";
import { encodeKey } from "../base/texts.ts";
import type { Time } from "../base/time.ts";
import type { Told, WatchOptions } from "./watching.ts";

/**
 * Returns when a key may have been written since a revision, and at the latest after this many milliseconds.
 *
 * @param isAwaited whether a write ends the wait; by default, every write does
 */
export function* writtenOrAfter(
  milliseconds: number,
  store: LockStore,
  time: Time,
  key: string,
  { from, signal }: WatchOptions,
  isAwaited: (change: Pick<Told, "value">) => boolean = () => true,
): Routine<void> {
  const over = new AbortController();
  const end = (): void => over.abort();
  const stop = time.every(milliseconds, end);
  const forget = signal && onAbort(signal, end);
  if (signal?.aborted === true) end();
  try {
    const changes = store.watch(key, { from, signal: over.signal });
    const name = byteString(encodeKey(key));
    for (;;) {
      const change = yield* nextOf(changes);
      // The watch also reports other keys that begin with this one.
      if (change === undefined || (byteString(change.key) === name && isAwaited(change))) return;
    }
  } catch (failure) {
    if (!(failure instanceof ChangesMissed)) throw failure;
  } finally {
    stop();
    forget?.();
  }
}
