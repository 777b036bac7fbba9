import type { Supervisor } from "@synod/actors";
import * as Effect from "effect/Effect";
import { expect, test } from "vitest";
import { writeCompleteSnapshot, writeLastSnapshot } from "../src/last-snapshot.ts";

test.each([
  { when: "the log is quiet", lateSlots: 0, unchosen: 0, expected: [true, 1] },
  { when: "a command is chosen just after the snapshot", lateSlots: 1, unchosen: 0, expected: [true, 2] },
  { when: "an acceptor has a vote that is never chosen", lateSlots: 0, unchosen: 1, expected: [true, 5] },
  { when: "the log keeps growing", lateSlots: Infinity, unchosen: 0, expected: [false, 5] },
])("the last snapshots have all applied commands, or say that they lack some, if $when", async (given) => {
  const learner = { delivered: 7, snapshotSlot: 0 };
  let snapshots = 0;
  const supervisor = {
    actors: [{ plan: { roles: ["learner"] } }],
    report: Effect.sync(() => [
      { role: "learner", status: { ...learner } },
      { role: "acceptor", status: { highestSlot: learner.delivered + given.unchosen } },
    ]),
    snapshot: Effect.sync(() => {
      learner.snapshotSlot = learner.delivered;
      if (++snapshots <= given.lateSlots) learner.delivered += 1;
    }),
  } as unknown as Supervisor;
  expect([await Effect.runPromise(writeCompleteSnapshot(supervisor)), snapshots]).toEqual(given.expected);
});

test("the last snapshots wait for a replica that needs more than a second to catch up", async () => {
  let looks = 0;
  const supervisor = {
    actors: [1, 2].map(() => ({ plan: { roles: ["learner"] } })),
    report: Effect.sync(() =>
      [7, ++looks > 55 ? 7 : 3].map((delivered) => ({ role: "learner", status: { delivered } })),
    ),
    snapshot: Effect.void,
  } as unknown as Supervisor;
  expect(await Effect.runPromise(writeLastSnapshot(supervisor))).toBe(true);
});
