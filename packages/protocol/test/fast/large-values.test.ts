/** A role that reads a large value again for each message has no time left for heartbeats. */
import { expect, test } from "vitest";
import { fastMajority } from "../../src/fast/quorums.ts";
import { RecentRequests } from "../../src/fast/recent.ts";
import { Tally } from "../../src/fast/tally.ts";

test("a tally compares each vote only once", () => {
  const value = new Uint8Array(100);
  let reads = 0;
  const counted = new Proxy(value, {
    get(target, name): unknown {
      if (name === "99") reads += 1;
      return Reflect.get(target, name);
    },
  });
  const tally = new Tally(fastMajority(4));
  for (const node of [1, 2, 3]) tally.add(node, 5, node === 1 ? counted : value.slice());
  expect([tally.isCollided, tally.chosen === counted, tally.mostVoted === counted]).toEqual([false, true, true]);
  expect(reads).toBe(2);
});

test("requests that differ in their length, or in one or two bits, are told apart", () => {
  const flipped = (bytes: Uint8Array, bit: number) => bytes.with(bit >> 3, (bytes[bit >> 3] ?? 0) ^ (1 << (bit % 8)));
  const requests = Array.from({ length: 12 }, (_, length) => new Uint8Array(length));
  for (let bit = 0; bit < 8 * 11; bit++) {
    const one = flipped(new Uint8Array(11), bit);
    requests.push(one, ...Array.from({ length: bit }, (_, other) => flipped(one, other)));
  }
  requests.push(new Uint8Array(10_000), flipped(new Uint8Array(10_000), 79_999));
  const recent = new RecentRequests(10);
  requests.forEach((request, slot) => recent.add(request, slot));
  const unaligned = requests.map((request) => Uint8Array.from([1, ...request]).subarray(1));
  expect(unaligned.map((request) => recent.slotOf(request))).toEqual([...requests.keys()]);
});
