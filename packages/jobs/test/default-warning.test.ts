import { expect, test, vi } from "vitest";
import { reporterOf } from "../src/worker/handlers.ts";

test("the warning about a handler is one line without control characters", async () => {
  using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  reporterOf("the workflow \x1b[2J", undefined)(new Error("no\nseat \x07"));
  await expect
    .poll(() => warn.mock.calls)
    .toEqual([[String.raw`the workflow \x1b[2J: Error: no\x0aseat \x07`, "SynodWarning"]]);
});
