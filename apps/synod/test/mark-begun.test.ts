import type { Target } from "@synod/node/internal";
import * as Effect from "effect/Effect";
import { readdirSync } from "node:fs";
import { expect, test } from "vitest";
import { markBegun } from "../src/recover/mark-begun.ts";
import { newFolder } from "./program.ts";

test("the mark of an interrupted restore stays until a later one succeeds", async () => {
  const data = newFolder();
  const leftBy = async (end: Effect.Effect<void, string>): Promise<readonly string[]> => {
    await Effect.runPromiseExit(Effect.scoped(Effect.andThen(markBegun({ peer: { data } } as Target), end)));
    return readdirSync(data);
  };
  expect(await leftBy(Effect.fail("wrong backup"))).toEqual([]);
  expect(await leftBy(Effect.interrupt)).toEqual(["recovery.begun"]);
  expect(await leftBy(Effect.fail("wrong backup"))).toEqual(["recovery.begun"]);
  expect(await leftBy(Effect.void)).toEqual([]);
});
