import type { Lock } from "@synod/client";
import * as Effect from "effect/Effect";
import { syncBuiltinESMExports } from "node:module";
import timers from "node:timers";
import { expect, onTestFinished, test, vi } from "vitest";
import { runHeld } from "../src/lock/run-held.ts";

const lock = { key: "jobs", token: 1, isHeld: true, signal: new AbortController().signal } as unknown as Lock;
const run = () => Effect.runPromise(runHeld(lock, [process.execPath, "--eval", ""], { graceMs: 100, lingerMs: 100 }));

test("a SIGCONT that arrives together with a SIGTSTP cancels the pause", async () => {
  using kill = vi.spyOn(process, "kill").mockReturnValue(true);
  const code = run();
  expect([process.emit("SIGTSTP", "SIGTSTP"), process.emit("SIGCONT", "SIGCONT")]).toEqual([true, true]);
  expect(await code).toBe(0);
  expect(kill).not.toHaveBeenCalled();
});

test("after Ctrl-Z, a command at a terminal has a second to stop by itself", async () => {
  using kill = vi.spyOn(process, "kill").mockReturnValue(true);
  const { isTTY } = process.stdin;
  process.stdin.isTTY = true;
  vi.useFakeTimers();
  const delay = vi.spyOn(timers, "setTimeout").mockImplementation(globalThis.setTimeout);
  syncBuiltinESMExports();
  onTestFinished(() => {
    process.stdin.isTTY = isTTY;
    delay.mockRestore();
    vi.useRealTimers();
    syncBuiltinESMExports();
  });
  const code = run();
  process.emit("SIGTSTP", "SIGTSTP");
  vi.advanceTimersByTime(990);
  expect(kill).not.toHaveBeenCalled();
  vi.advanceTimersByTime(20);
  expect(kill.mock.calls.map(([, signal]) => signal)).toEqual(["SIGSTOP", "SIGTSTP", "SIGCONT"]);
  expect(await code).toBe(0);
});

test("a command that succeeds after its lock was lost does not report success", async () => {
  const lost = { key: "jobs", token: 1, isHeld: false, signal: lock.signal } as unknown as Lock;
  expect(await Effect.runPromise(runHeld(lost, ["sh", "-c", "exit 0"], { graceMs: 100, lingerMs: 100 }))).toBe(1);
});
