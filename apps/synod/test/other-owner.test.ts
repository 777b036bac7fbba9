import type { Target } from "@synod/node/internal";
import * as Effect from "effect/Effect";
import { chownSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { warnOfOtherOwners } from "../src/recover/other-owner.ts";
import { newFolder } from "./program.ts";

const isRoot = process.getuid?.() === 0;

test("root is told to give the files of a restore to the owner of the folder, even if the restore fails", async () => {
  const parent = newFolder();
  const printed = vi.spyOn(console, "error").mockReturnValue();
  onTestFinished(() => printed.mockRestore());
  const warningsFor = async (data: string) => {
    printed.mockClear();
    const restore = Effect.andThen(warnOfOtherOwners({ peer: { data } } as Target), Effect.fail("refused"));
    await Effect.runPromiseExit(Effect.scoped(restore));
    return printed.mock.calls.flat();
  };
  const created = join(parent, "data");
  mkdirSync(created);
  writeFileSync(join(created, "peer.json"), "");
  expect(await warningsFor(created)).toEqual([]);
  // Only root can write the files of another user.
  if (isRoot) chownSync(parent, 1000, 1001);
  for (const data of [parent, created])
    expect(await warningsFor(data)).toEqual(isRoot ? [expect.stringContaining(`chown -R 1000:1001 ${data}/`)] : []);
  expect(await warningsFor(join(parent, "missing"))).toEqual([]);
  if (isRoot) chownSync(created, 1000, 1001);
  expect(await warningsFor(parent)).toEqual([]);
});
