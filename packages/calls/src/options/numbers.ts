/** Checks numbers that callers pass. A comparison alone would accept `null`, an empty string and a Date. */

/** Returns a number from 0. Digits in a string count, because settings often come from the environment. @throws RangeError */
export function amountOf(name: string, value: unknown): number {
  const amount = typeof value === "string" && value.trim() !== "" ? Number(value) : value;
  if (typeof amount === "number" && amount >= 0) return amount;
  throw new RangeError(`${name}: expected a number from 0, got ${showValue(value)}`);
}

/** Shows a value so that a string or a bigint does not look like a number. */
export function showValue(value: unknown): string {
  if (typeof value === "bigint") return `${value}n`;
  return typeof value === "string" ? JSON.stringify(value) : String(value);
}
