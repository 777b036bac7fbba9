import { expect, test } from "vitest";
import { Congestion } from "../src/remote/congestion.ts";

function newCongestion() {
  const clock = { nowMs: 1000 };
  return { clock, congestion: new Congestion(() => clock.nowMs) };
}

test("a late call is repeated at once if nothing is arriving", () => {
  expect(newCongestion().congestion.isReceiving(0)).toBe(false);
});

test("a slow frame holds back even a very late call, until 200 ms after its last bytes", () => {
  const { clock, congestion } = newCongestion();
  congestion.receivedPart(100);
  clock.nowMs += 199;
  expect(congestion.isReceiving(60_000)).toBe(true);
  clock.nowMs += 1;
  expect(congestion.isReceiving(0)).toBe(false);
});

test("fast frames hold back a late call for at most 200 ms, and only while they arrive", () => {
  const { clock, congestion } = newCongestion();
  congestion.receivedPart(99);
  expect([199, 200].map((lateMs) => congestion.isReceiving(lateMs))).toEqual([true, false]);
  clock.nowMs += 100;
  expect(congestion.isReceiving(0)).toBe(false);
});
