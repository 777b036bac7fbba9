import fc from "fast-check";
import { expect, test } from "vitest";
import { LeaseTimes, type TimedLease } from "../src/leases/lease-times.ts";

const newLease = (ttlSeconds: number): TimedLease => ({ ttlSeconds, endsAtMs: 0, second: 0, isExtended: false });

test("a lease ends its full time after the check that saw its renewal, or after the first election since", () => {
  const step = fc.record({
    kind: fc.constantFrom("renew", "renew", "revoke", "check", "check", "check", "elect"),
    id: fc.nat(4),
    ms: fc.oneof(fc.nat(2500), fc.constantFrom(0, 250, 1000, 60_000)),
  });
  fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: "max" }), (steps) => {
      const times = new LeaseTimes();
      const model = new Map<number, { lease: TimedLease; sinceMs?: number; isExtended?: boolean }>();
      let nowMs = 0;
      let elections = 0;
      for (const { kind, id, ms } of steps) {
        const lease = model.get(id)?.lease ?? newLease(id + 1);
        if (kind === "renew") {
          model.set(id, { lease });
          times.renewed(lease);
        } else if (kind === "revoke") {
          if (model.delete(id)) times.delete(lease);
        } else {
          nowMs += ms;
          if (kind === "elect") elections += 1;
          for (const each of model.values()) {
            if (each.sinceMs === undefined) each.sinceMs = nowMs;
            else if (kind === "elect" && !each.isExtended) Object.assign(each, { sinceMs: nowMs, isExtended: true });
          }
          const over = [...model.values()].filter(
            ({ lease, sinceMs = 0 }) => nowMs - sinceMs >= 1000 * lease.ttlSeconds,
          );
          const found = times.check({ nowMs, elections, members: [] });
          expect(found.map(({ ttlSeconds }) => ttlSeconds).sort()).toEqual(
            over.map(({ lease }) => lease.ttlSeconds).sort(),
          );
        }
        for (const { lease, sinceMs } of model.values())
          expect(times.ageMs(lease)).toBe(sinceMs === undefined ? undefined : nowMs - sinceMs);
      }
    }),
    { numRuns: 300 },
  );
});

test("a check does not look at leases that are neither renewed nor near their end", () => {
  const times = new LeaseTimes();
  let looks = 0;
  const counted = { get: (lease: TimedLease, name: keyof TimedLease) => (looks++, lease[name]) };
  for (let count = 0; count < 1000; count++) times.renewed(new Proxy(newLease(60 + count), counted));
  times.check({ nowMs: 0, members: [] });
  looks = 0;
  for (let nowMs = 0; nowMs < 60_000; nowMs += 250) times.check({ nowMs, members: [] });
  expect(looks).toBe(0);
  expect(times.check({ nowMs: 61_000, members: [] })).toHaveLength(2);
});

function grant(times: LeaseTimes<TimedLease>, count: number, ttlSeconds: number): TimedLease[] {
  const leases = Array.from({ length: count }, () => newLease(ttlSeconds));
  for (const lease of leases) times.renewed(lease);
  return leases;
}

test("a check ends 1,000 leases, or twice as many as were granted since the last one", () => {
  const times = new LeaseTimes();
  grant(times, 3000, 1);
  times.check({ nowMs: 0, members: [] });
  const over = times.check({ nowMs: 1000, members: [] });
  expect(over).toHaveLength(1000);
  for (const lease of over) times.delete(lease);
  grant(times, 800, 1);
  expect(times.check({ nowMs: 1250, members: [] })).toHaveLength(1600);
});

test("while leases are granted, up to 10,000 ends that are not applied yet do not delay further ones", () => {
  const times = new LeaseTimes();
  grant(times, 15_000, 1);
  times.check({ nowMs: 0, members: [] });
  const listed = [0, 0, 100, 100, 5000, 100].map((count, index) => {
    grant(times, count, 1);
    return times.check({ nowMs: 1000 + 20 * index, members: [] }).length;
  });
  expect(listed).toEqual([1000, 1000, 1200, 1400, 11_400, 10_200]);
});

test("many renewed leases move to their new second in several checks, and delay no other", () => {
  const times = new LeaseTimes();
  const renewed = grant(times, 15_000, 5);
  const ending = grant(times, 1, 5);
  times.check({ nowMs: 0, members: [] });
  for (const lease of renewed) times.renewed(lease);
  times.check({ nowMs: 3000, members: [] });
  const areMoved = [5000, 5250].map((nowMs) => {
    expect(times.check({ nowMs, members: [] })).toEqual(ending);
    return renewed.every(({ second }) => second === 8);
  });
  expect(areMoved).toEqual([false, true]);
});
