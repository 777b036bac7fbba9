import { expect, onTestFinished, test, vi } from "vitest";
import { keepCalling } from "../src/peers/calls.ts";

test("a member that does not answer delays no call of another one, and has one call at a time", async () => {
  const refusing = { host: "a", port: 1 };
  const silent = { host: "b", port: 1 };
  const called: unknown[] = [];
  onTestFinished(
    keepCalling(
      () => [silent, refusing],
      (place) => {
        called.push(place);
        return place === silent ? new Promise(() => undefined) : Promise.resolve();
      },
    ),
  );
  await vi.waitUntil(() => called.length >= 3, { timeout: 60_000 });
  expect(called.slice(0, 3)).toEqual([silent, refusing, refusing]);
});
