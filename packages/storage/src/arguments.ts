/** Checks of arguments whose wrong type would lose data without an error. */

/** A text would be stored as zeros, an ArrayBuffer as nothing, and a wider array with one byte of each number. */
export function notBytes(name: string, given: unknown): TypeError {
  const type = typeof given === "object" ? Object.prototype.toString.call(given) : typeof given;
  return new TypeError(`${name}: expected a Uint8Array, got ${type}`);
}

/** No position is above `undefined` or `NaN`, so all older segments would be removed. @throws RangeError */
export function requireTrimPosition(position: number): void {
  if (typeof position === "number" && !Number.isNaN(position)) return;
  throw new RangeError(`position: expected a number, got ${position}`);
}
