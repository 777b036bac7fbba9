import { expect, onTestFinished, test, vi } from "vitest";
import { RefusalWarning } from "../src/remote/refusal-warning.ts";

test("a client warns once for each time in which all nodes refuse it for ten seconds", () => {
  const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  onTestFinished(() => warn.mockRestore());
  const refusal = new RefusalWarning();
  for (const seconds of [
    [0, 9],
    [20, 30, 50],
    [60, 70],
  ]) {
    for (const each of seconds) refusal.refused("a:1", `refused at ${each}`, 1000 * each);
    refusal.connected();
  }
  expect(warn.mock.calls.map(([text]) => String(text).split("a:1: ")[1])).toEqual(["refused at 30", "refused at 70"]);
});
