/**
 * Sorts all entries by their keys, four bytes at a time (an MSD radix sort). Keys are scattered in memory, and this reads each of them
 * far less often than comparing them would. A pass sorts integers of 64 bits:
 *
 *     head, 32 bits | how many of its bytes the key has, 3 bits | number of the entry, 29 bits
 */
import type { StoredEntries } from "./stored-entries.ts";

const headBytes = 4;
/** An arena has no room for more entries. */
const numberBits = 29;
/** Up to this many keys are compared instead. */
const fewKeys = 16;
/** A pass skips at most this many common bytes. Its last key may differ at once, and then the others were read in vain. */
const maxSkippedBytes = 512;
/** The positions of an integer's halves in the byte order of this machine. */
const [high = 1, low = 0] = new Uint32Array(BigUint64Array.of(1n).buffer);

/** Neighbours whose keys begin with the same `shared` bytes. */
interface Run {
  readonly start: number;
  readonly end: number;
  readonly shared: number;
}

/** The entries with the numbers below `count`, in the order of their keys. No two keys may be equal. */
export function sortEntries(entries: StoredEntries, count: number): Int32Array {
  const numbers = new Int32Array(count).map((_, number) => number);
  const integers = new BigUint64Array(count);
  const halves = new Uint32Array(integers.buffer);
  const byKey = (one: number, other: number): number =>
    entries.versions.byKey(entries.place(one), entries.place(other));
  const isSameHead = (one: number, other: number): boolean =>
    halves[2 * one + high] === halves[2 * other + high] &&
    (halves[2 * one + low] ?? 0) >>> numberBits === (halves[2 * other + low] ?? 0) >>> numberBits;

  const runs: Run[] = [{ start: 0, end: count, shared: 0 }];
  for (let run = runs.pop(); run !== undefined; run = runs.pop()) {
    const { start, end } = run;
    const shared = sharedBytesOf(entries, numbers.subarray(start, end), run.shared);
    for (let at = start; at < end; at++) {
      const number = numbers[at] ?? 0;
      halves[2 * at + high] = entries.keyHead(number, shared);
      halves[2 * at + low] = (Math.min(headBytes, entries.keyBytes(number) - shared) << numberBits) | number;
    }
    integers.subarray(start, end).sort();
    for (let at = start; at < end; at++) numbers[at] = (halves[2 * at + low] ?? 0) % 2 ** numberBits;
    for (let first = start, next = start + 1; first < end; first = next++) {
      while (next < end && isSameHead(first, next)) next += 1;
      if (next - first > fewKeys) runs.push({ start: first, end: next, shared: shared + headBytes });
      else if (next - first > 1) numbers.subarray(first, next).sort(byKey);
    }
  }
  return numbers;
}

/** The length of a beginning that all these keys share. It has at least `known` bytes. */
function sharedBytesOf(entries: StoredEntries, numbers: Int32Array, known: number): number {
  let shared = known + maxSkippedBytes;
  for (let at = 0; at < numbers.length && shared > known; at++) {
    shared = entries.firstDifference(numbers[0] ?? 0, numbers[at] ?? 0, known, shared);
  }
  return shared;
}
