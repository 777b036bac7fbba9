/** Checks the numbers of commands. Without a check, `Infinity` and `NaN` would be written as 0, and -1 as a large number. */
import type { Retention } from "@synod/machines";
import { requireKnown, type Known } from "../base/known-options.ts";

const retentionOptions: Known<Retention> = { changes: true, sizeBytes: true, seconds: true };

/** The store answers with the remaining milliseconds, which must be a safe integer. */
const maxSeconds = 9_000_000_000_000;

/** @throws RangeError */
export function requireAmount(name: string, value: number, max: number): void {
  if (value >= 0 && value <= max) return;
  throw new RangeError(`${name}: expected a number from 0 to ${max}, got ${value}`);
}

/** @throws RangeError */
export function leaseSecondsOf(ttlSeconds: number): number {
  if (ttlSeconds > 0 && ttlSeconds <= maxSeconds) return Math.ceil(ttlSeconds);
  throw new RangeError(`ttlSeconds: expected a number above 0 and up to ${maxSeconds}, got ${ttlSeconds}`);
}

/** @throws TypeError, RangeError */
export function retentionOf(retention: Retention): Retention {
  requireKnown("retain", retention, retentionOptions);
  const { changes, sizeBytes, seconds = 0 } = retention;
  return {
    changes: limitOf("changes", changes),
    sizeBytes: limitOf("sizeBytes", sizeBytes),
    seconds: seconds > maxSeconds ? 0 : limitOf("seconds", seconds),
  };
}

function limitOf(name: string, value: number): number {
  requireAmount(name, value, Infinity);
  return Math.min(Math.ceil(value), Number.MAX_SAFE_INTEGER);
}
