/** Checks the numbers and names that callers give to built-in machines. */

/** Ten years. */
export const maxDurationMs = 3650 * 86_400_000;
export const maxNameLength = 200;

/** @throws RangeError */
export function requireWhole(name: string, value: unknown, min: number, max: number = maxDurationMs): void {
  if (Number.isInteger(value) && Number(value) >= min && Number(value) <= max) return;
  const got = typeof value === "string" ? JSON.stringify(value) : String(value);
  throw new RangeError(`${name}: expected a whole number from ${min} to ${max}, got ${got}`);
}

/** @throws TypeError, RangeError */
export function requireText(name: string, value: unknown, maxLength: number = maxNameLength): void {
  if (typeof value !== "string") throw new TypeError(`${name}: expected a string, got ${typeof value}`);
  if (value.length > 0 && value.length <= maxLength) return;
  throw new RangeError(`${name}: expected 1 to ${maxLength} characters, got ${value.length}`);
}
