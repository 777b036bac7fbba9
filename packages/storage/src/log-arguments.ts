/** Checks of arguments whose wrong type would lose data without an error. */

/** A text would be stored as zeros. */
export function notBytes(record: unknown): TypeError {
  return new TypeError(`record: expected a Uint8Array, got ${typeof record}`);
}

/** No position is above `undefined` or `NaN`, so all older segments would be removed. @throws RangeError */
export function requireTrimPosition(position: number): void {
  if (typeof position === "number" && !Number.isNaN(position)) return;
  throw new RangeError(`position: expected a number, got ${position}`);
}
