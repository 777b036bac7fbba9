import * as Effect from "effect/Effect";
import * as Scope from "effect/Scope";
import { expect, test, vi } from "vitest";
import { newChild } from "../src/child.ts";
import { Children } from "../src/children.ts";

/** A thread whose storage had failed before the other nodes excluded it. */
function excluded() {
  const children = new Children({ plan: {} } as never, Scope.makeUnsafe(), undefined, vi.fn());
  const child = newChild({ node: 1, roles: ["acceptor"], endpoint: 1 }, {});
  return { children, child: { ...child, wanted: true, starts: 1, exclusion: { message: "an old copy" } } };
}

test("an excluded node gets no new thread", async () => {
  const { children, child } = excluded();
  await Effect.runPromise(children.begin(child));
  expect(child).toMatchObject({ running: undefined, failed: new Map([["acceptor", { message: "an old copy" }]]) });
});

test("a retry of the storage leaves the thread of an excluded node as it is", async () => {
  const { children, child } = excluded();
  const end = vi.spyOn(children, "end");
  await new Promise<void>((retried) => {
    children.retryLater({ ...child, lock: { withPermit: Effect.ensuring(Effect.sync(retried)) } as never });
  });
  expect(end).not.toHaveBeenCalled();
});
