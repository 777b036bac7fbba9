/** A replica remembers the most recent values, short ones in common buffers and long ones by themselves. */
import { addressOf } from "@synod/protocol";
import { expect, test } from "vitest";
import { RequestWriter } from "../src/entries.ts";
import { RecentValues } from "../src/recent-values.ts";

/** A request with one command, which begins with the number of its slot. */
function valueOf(slot: number, commandBytes: number): Uint8Array {
  const request = new RequestWriter();
  request.begin({ client: addressOf("client", 1), replyTo: 1, session: 1, sequence: slot, acknowledged: 0 });
  request.add((command) => {
    command.u32(slot);
    command.raw(new Uint8Array(commandBytes - 4).fill(slot));
  });
  return request.take();
}

test("values of all sizes come back unchanged, until they are too old", () => {
  const recent = new RecentValues(() => undefined);
  const sizes = [4, 100, 4000, 30, 2000, 70_000, 5000, 900, 900, 4, 300];
  const sizeOf = (slot: number): number => sizes[slot % sizes.length] ?? 0;
  const last = 3000;
  for (let slot = 1; slot <= last; slot++) {
    const value = valueOf(slot, sizeOf(slot));
    // The writer puts long values into shared memory. Values from a network are not there.
    recent.add(slot, slot % 2 === 0 ? value : Uint8Array.from(value), []);
  }
  const slots = Array.from({ length: last }, (_, index) => index + 1);
  const first = slots.find((slot) => recent.visit(slot, () => undefined) !== undefined) ?? 0;
  const keptBytes = slots.slice(first - 1).reduce((sum, slot) => sum + sizeOf(slot), 0);
  expect(keptBytes / 2 ** 20).toBeCloseTo(7.8, 0.5);

  const visited: number[] = [];
  for (let next = first; next <= last;) {
    recent.begin(undefined);
    const visitedThrough = recent.visit(next, (slot, _, command) => {
      expect([command.remaining, command.u32("slot")]).toEqual([sizeOf(slot), slot]);
      expect(command.raw(command.remaining, "rest").every((byte) => byte === slot % 256)).toBe(true);
      visited.push(slot);
    });
    next = visitedThrough ?? Infinity;
  }
  expect(visited).toEqual(slots.slice(first - 1));
});

test("without a way to tell what a command writes, no value is remembered", () => {
  const recent = new RecentValues(undefined);
  recent.add(1, valueOf(1, 4), []);
  expect(recent.visit(1, () => undefined)).toBeUndefined();
});
