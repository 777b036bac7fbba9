/** Checks the numbers of commands. Without a check, `Infinity` and `NaN` would be written as 0, and -1 as a large number. */
import { requireKnown, type Known, amountOf } from "@synod/calls/internal";
import type { Retention } from "@synod/store";

const retentionOptions: Known<Retention> = { changes: true, sizeBytes: true, seconds: true };

/** The store answers with the remaining milliseconds, which must be a safe integer. */
const maxSeconds = 9_000_000_000_000;

/** @throws RangeError */
export function revisionOf(given: number): number {
  const revision = amountOf("revision", given);
  if (revision <= Number.MAX_SAFE_INTEGER) return Math.floor(revision);
  throw new RangeError(`revision: expected a revision of the store, got ${revision}`);
}

/** @throws RangeError */
export function leaseSecondsOf(given: number): number {
  const seconds = amountOf("ttlSeconds", given);
  if (seconds > 0 && seconds <= maxSeconds) return Math.ceil(seconds);
  throw new RangeError(`ttlSeconds: expected a number above 0 and up to ${maxSeconds}, got ${seconds}`);
}

/** @throws TypeError, RangeError */
export function retentionOf(retention: Retention): Retention {
  requireKnown("retain", retention, retentionOptions);
  const seconds = limitOf("seconds", retention.seconds ?? 0);
  return {
    changes: limitOf("changes", retention.changes),
    sizeBytes: limitOf("sizeBytes", retention.sizeBytes),
    seconds: seconds > maxSeconds ? 0 : seconds,
  };
}

function limitOf(name: string, given: number): number {
  return Math.min(Math.ceil(amountOf(name, given)), Number.MAX_SAFE_INTEGER);
}
