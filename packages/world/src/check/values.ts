/** Lets a checker read and compare the values of a protocol, which are only bytes to the checker. */
import type { Value } from "@synod/protocol";
import { crc32c } from "@synod/wire";

/** Reads the values of a protocol. */
export interface Values {
  show(value: Value): string;
  /** Describes a part of the value that no client asked for; undefined when there is none. */
  unasked(value: Value): string | undefined;
}

/** For values whose content is unknown. */
export const bytes: Values = {
  show: (value) => (value.length === 0 ? "a no-op" : `a value of ${value.length} bytes`),
  unasked: () => undefined,
};

/** A checksum and the length. Violations and diagrams tell values apart by this name. */
export function digestOf(value: Value): string {
  return `${crc32c(value).toString(16).padStart(8, "0")}/${value.length}`;
}

export function sameValue(one: Value, other: Value): boolean {
  if (one.length !== other.length) return false;
  for (let at = 0; at < one.length; at++) if (one[at] !== other[at]) return false;
  return true;
}
