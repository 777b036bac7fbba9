/** Checks of arguments whose wrong type would lose data without an error. */

/** A text would be stored as zeros. */
export function notBytes(record: unknown): TypeError {
  return new TypeError(`record: expected a Uint8Array, got ${typeof record}`);
}

/** An ArrayBuffer would give an empty snapshot, which replaces the one before. @throws TypeError */
export function requireSnapshotBytes(bytes: Uint8Array): void {
  if (ArrayBuffer.isView(bytes) && bytes.BYTES_PER_ELEMENT === 1) return;
  throw new TypeError(`bytes: expected a Uint8Array, got ${Object.prototype.toString.call(bytes)}`);
}

/** No position is above `undefined` or `NaN`, so all older segments would be removed. @throws RangeError */
export function requireTrimPosition(position: number): void {
  if (typeof position === "number" && !Number.isNaN(position)) return;
  throw new RangeError(`position: expected a number, got ${position}`);
}
