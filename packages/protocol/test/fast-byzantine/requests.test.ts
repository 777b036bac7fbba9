import { limits } from "@synod/protocol";
import { expect, test } from "vitest";
import { PendingRequests, Permits } from "../../src/fast-byzantine/requests.ts";

test("a proposer that never leads keeps nothing of served and forgotten requests", () => {
  const pending = new PendingRequests(limits, (value) => value);
  pending.add(Uint8Array.of(1), 1);
  pending.add(Uint8Array.of(2), 2);
  pending.served([Uint8Array.of(2)]);
  expect(pending.isWaiting).toBe(true);
  pending.forget(2);
  expect(pending).toMatchObject({ isWaiting: false, sizeBytes: 0, oldest: undefined });
});

test("an acceptor has room for a permit of each session, and forgets old ones", () => {
  const permits = new Permits();
  const count = 5 * limits.sessions;
  for (let key = 0; key < count; key++) permits.give(String(key));
  expect([0, count - limits.sessions].map((key) => permits.has(String(key)))).toEqual([false, true]);
});
