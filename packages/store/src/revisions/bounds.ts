/** The two ends of a range of keys. */
import type { KeyRange } from "../format/types.ts";
import type { Versions } from "../memory/versions.ts";

/** A range: its first key, and the first key after it. `end` is undefined if the range has no end. */
export interface Bounds {
  readonly start: Uint8Array;
  readonly end: Uint8Array | undefined;
}

export function boundsOf({ key, end }: KeyRange): Bounds {
  if (end === undefined) return { start: key, end: keyBehind(key) };
  return { start: key, end: end.length === 1 && end[0] === 0 ? undefined : end };
}

/** The next key in the order of bytes. */
export function keyBehind(key: Uint8Array): Uint8Array {
  const behind = new Uint8Array(key.length + 1);
  behind.set(key);
  return behind;
}

/** Whether the key of the version at a place is within a range. */
export function isVersionWithin({ start, end }: Bounds, versions: Versions, place: number): boolean {
  if (versions.compareKey(place, start, 0, start.length) < 0) return false;
  return end === undefined || versions.compareKey(place, end, 0, end.length) < 0;
}
