import type { Lock } from "@synod/client";
import * as Effect from "effect/Effect";
import { expect, test, vi } from "vitest";
import { runHeld } from "../src/lock/run-held.ts";

test("a SIGCONT that arrives together with a SIGTSTP cancels the pause", async () => {
  using kill = vi.spyOn(process, "kill").mockReturnValue(true);
  const lock = { key: "jobs", token: 1, isHeld: true, signal: new AbortController().signal } as unknown as Lock;
  const code = Effect.runPromise(runHeld(lock, [process.execPath, "--eval", ""], { graceMs: 100, lingerMs: 100 }));
  expect([process.emit("SIGTSTP", "SIGTSTP"), process.emit("SIGCONT", "SIGCONT")]).toEqual([true, true]);
  expect(await code).toBe(0);
  expect(kill).not.toHaveBeenCalled();
});
