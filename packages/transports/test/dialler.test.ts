import { syncBuiltinESMExports } from "node:module";
import timers from "node:timers";
import { expect, onTestFinished, test, vi } from "vitest";
import { endpointOfNode } from "@synod/transports/internal/network";
import { loopback, newNetworkEnd } from "./network-harness.ts";

test("a lower limit shortens a pause that has already begun", async () => {
  vi.useFakeTimers();
  // The dialler imports its timers from node:timers.
  vi.spyOn(timers, "setTimeout").mockImplementation(setTimeout);
  vi.spyOn(timers, "clearTimeout").mockImplementation(clearTimeout);
  syncBuiltinESMExports();
  const portTo = vi.fn(() => Promise.reject(new Error("it is down")));
  const end = newNetworkEnd(endpointOfNode(2), { portTo });
  onTestFinished(() => {
    end.close();
    vi.restoreAllMocks();
    vi.useRealTimers();
    syncBuiltinESMExports();
  });
  end.dial(loopback, 60_000);
  await vi.advanceTimersByTimeAsync(300_000);
  await vi.advanceTimersToNextTimerAsync();
  portTo.mockClear();
  await vi.advanceTimersByTimeAsync(10_000);
  expect(portTo).not.toHaveBeenCalled();
  end.dial(loopback);
  await vi.advanceTimersByTimeAsync(1500);
  expect(portTo).toHaveBeenCalled();
});
