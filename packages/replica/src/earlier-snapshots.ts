/**
 * Logs of earlier releases have checksums of snapshots in the form of that time, and a replay must reach the same ones. The wish for that
 * form is no parameter of `snapshot`, because a user's machine may wrap a `jsonMachine`, even one from another copy of this package.
 */
const wish = Symbol.for("synod.earlierSnapshot");

export function wantsEarlierSnapshot(): boolean {
  return Reflect.get(globalThis, wish) === true;
}

/** The snapshots that `read` takes have the earlier form. */
export function withEarlierSnapshots<Result>(read: () => Result): Result {
  Reflect.set(globalThis, wish, true);
  try {
    return read();
  } finally {
    Reflect.deleteProperty(globalThis, wish);
  }
}
