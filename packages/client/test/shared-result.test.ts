import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { sharingResults } from "../src/base/shared-result.ts";

test("callers that arrive during a call share the next one, which begins after it, even if it fails", async () => {
  const calls: PromiseWithResolvers<string>[] = [];
  const get = sharingResults(() => {
    const call = Promise.withResolvers<string>();
    calls.push(call);
    return call.promise;
  });
  const first = get();
  await setImmediate();
  const later = [get(), get()];
  await setImmediate();
  expect(calls).toHaveLength(1);
  calls[0]?.reject(new Error("old"));
  await expect(first).rejects.toThrow("old");
  await setImmediate();
  calls[1]?.resolve("new");
  expect([await Promise.all(later), calls.length]).toEqual([["new", "new"], 2]);
});
