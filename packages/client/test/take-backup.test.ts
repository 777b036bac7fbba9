import { NoQuorum, Timeout } from "@synod/calls/internal";
import { expect, test, vi } from "vitest";
import { takeBackup } from "../src/remote/backup.ts";
import { Questions } from "../src/remote/questions.ts";
import type { Connection } from "../src/session/connection.ts";

test.each([
  ["has no quorum", new NoQuorum({ reachable: 1, needed: 2, afterMs: 5000 })],
  ["does not answer", new Timeout({ afterMs: 5000 })],
])("a backup tries the next node if one %s", async (_, failure) => {
  const session = { query: () => Promise.reject(failure) };
  const connect = vi.fn(() => ({ session, close: () => undefined }) as unknown as Connection);
  const { signal } = new AbortController();
  const backup = takeBackup({
    may: "administer",
    nodes: [1, 2, 3],
    connect,
    questions: new Questions(() => true),
    signal,
  });
  await expect(backup.next()).rejects.toBe(failure);
  expect(connect).toHaveBeenCalledTimes(3);
});
