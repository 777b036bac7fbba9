/**
 * Long values for the key-value store, from 1 KiB to the limit. From 1 KiB on, requests lie in shared memory, and
 * roles refer to them instead of copying them. Longer ones fill frames, batches, windows and pages.
 */
import type { Randomness } from "../base/randomness.ts";
import { get, keyValueWorkload, operationOn, put } from "./key-value.ts";
import type { Workload } from "./workload.ts";

const kiB = 1024;
/** The longest values have a key of their own, because appending to them would exceed the limit. */
const longKey = "d";

/** The probability that a run has one value above 64 KiB. Such a value takes as much time as the rest of its run. */
const hugeChance = 0.25;

/** @param maxBytes the limit of the store for a value */
export function drawLongValues(randomness: Randomness, maxBytes: number): Workload {
  const hugeAt = randomness.chance(hugeChance) ? randomness.integer(5, 150) : 0;
  const hugeBytes = randomness.chance(0.3)
    ? maxBytes
    : Math.floor(64 * kiB * (maxBytes / 64 / kiB) ** randomness.next());
  return {
    ...keyValueWorkload,
    next(own, unique) {
      const luck = own.next();
      if (unique === hugeAt) return put(longKey, padded(unique, hugeBytes));
      if (luck < 0.01) return put(longKey, padded(unique, own.integer(4 * kiB, 64 * kiB)));
      if (luck < 0.04) return put(longKey, padded(unique, own.integer(kiB, 4 * kiB)));
      if (luck < 0.07) return get(longKey);
      return operationOn(own, luck < 0.2 ? padded(unique, own.integer(kiB - 64, 2 * kiB)) : `${unique};`);
    },
  };
}

/** Every part of the value names its write, so that bytes of another write show wherever they are. */
function padded(unique: number, sizeBytes: number): string {
  return ";".padStart(sizeBytes, `${unique},`);
}
