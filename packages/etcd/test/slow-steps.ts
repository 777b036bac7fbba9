import { performance } from "node:perf_hooks";
import { onTestFinished, vi } from "vitest";

/** Until the test ends, each step uses up the scheduler's slice, however fast the machine is. */
export function slowSteps(): void {
  let nowMs = performance.now();
  const clock = vi.spyOn(performance, "now").mockImplementation(() => (nowMs += 10));
  onTestFinished(() => clock.mockRestore());
}
