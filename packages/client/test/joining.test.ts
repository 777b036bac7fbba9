import { ChangeRefused } from "@synod/calls/internal";
import { afterEach, expect, test, vi } from "vitest";
import { whileCopying } from "../src/remote/joining.ts";
import type { RoleState } from "../src/status.ts";

const refusal = "the new node has not caught up in time";

afterEach(() => void vi.useRealTimers());

test.each([
  ["succeeds after 100 seconds of progress", 100, "done at 120"],
  ["fails when the copy has stopped", 40, "failed at 90"],
])("a change of members %s", async (_, copySeconds, expected) => {
  vi.useFakeTimers();
  const start = performance.now();
  const seconds = (): number => (performance.now() - start) / 1000;
  const roles = async (): Promise<readonly RoleState[]> => {
    const status = { fetchedBytes: Math.min(copySeconds, seconds()), incomingBytes: 100 };
    return [
      {
        node: 4,
        role: "learner",
        running: true,
        failure: undefined,
        report: { node: 4, role: "learner", thread: 1, status },
      },
    ];
  };
  const change = async (): Promise<string> => {
    await vi.advanceTimersByTimeAsync(30_000);
    if (copySeconds < 100 || seconds() < 100) throw new ChangeRefused({ reason: refusal, refusal });
    return `done at ${seconds()}`;
  };
  const outcome = whileCopying(change, roles, {}, globalThis).catch(() => `failed at ${seconds()}`);
  expect(await outcome).toBe(expected);
});

test.each([
  ["installs snapshot after snapshot", 1],
  ["gets nothing more", 0],
])("a change of members fails with the reason if the new node has halted, and %s", async (_name, step) => {
  vi.useFakeTimers();
  let count = 0;
  const roles = async (): Promise<readonly RoleState[]> => {
    const status = {
      delivered: step * ++count,
      snapshotsInstalled: step * count,
      halted: true,
      machineFailure: "it lacks its code",
    };
    const report = { node: 4, role: "learner", thread: 1, status } as const;
    return [{ node: 4, role: "learner", running: true, failure: undefined, report }];
  };
  const change = async (): Promise<void> => {
    await vi.advanceTimersByTimeAsync(30_000);
    if (count < 100) throw new ChangeRefused({ reason: refusal, refusal });
  };
  await expect(whileCopying(change, roles, {}, globalThis)).rejects.toThrow("has halted: it lacks its code");
});
