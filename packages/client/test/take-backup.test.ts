import { expect, test, vi } from "vitest";
import { NoQuorum, Timeout } from "../src/index.ts";
import { takeBackup } from "../src/remote/backup.ts";
import { Questions } from "../src/remote/questions.ts";
import type { Connection } from "../src/session/connection.ts";

test.each([
  ["only one node without a quorum", new NoQuorum({ reachable: 1, needed: 2, afterMs: 5000 }), 1],
  ["each node while replicas do not answer", new Timeout({ afterMs: 5000 }), 3],
])("a backup tries %s", async (_, failure, tried) => {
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
  expect(connect).toHaveBeenCalledTimes(tried);
});
