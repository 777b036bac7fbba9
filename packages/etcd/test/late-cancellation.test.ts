/** A call that is cancelled while the node prepares it must leave nothing behind. */
import type { StoreStatus } from "@synod/store/internal";
import { setImmediate } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { requestsOf } from "../src/server/requests.ts";
import { leaseMethods } from "../src/services/lease.ts";
import { watchMethods } from "../src/services/watch.ts";
import { callWith, newContext } from "./beside-replica.ts";

test("a revocation that arrives together with its cancellation leaves the lease", async () => {
  const { context, store } = newContext();
  await store.grantLease({ id: 1n, ttlSeconds: 60 });
  const method = leaseMethods(context).find(({ path }) => path.endsWith("/LeaseRevoke"));
  if (method?.kind !== "unary") throw new Error("there is no method LeaseRevoke");
  const ending = new AbortController();
  const revoking = method.callJson({ ID: "1" }, callWith(ending.signal));
  ending.abort();
  await expect(revoking).rejects.toThrow("context canceled");
  expect(await store.leases()).toEqual([1n]);
});

test("a watch whose stream ends during its creation does not join the feed, which it would never leave", async () => {
  const { context, ownStore } = newContext();
  const status = await ownStore.status();
  const asked = Promise.withResolvers<void>();
  const answered = Promise.withResolvers<StoreStatus>();
  vi.spyOn(ownStore, "status").mockImplementation(() => (asked.resolve(), answered.promise));
  const join = vi.spyOn(context.feed, "join");
  const [method] = watchMethods(context);
  if (method?.kind !== "stream") throw new Error("Watch is a stream");
  async function* requests() {
    yield { create_request: { key: btoa("a") } };
  }
  const ending = new AbortController();
  const serving = method.callJson(requestsOf(requests()), () => undefined, callWith(ending.signal));
  await asked.promise;
  ending.abort();
  await serving;
  answered.resolve(status);
  await setImmediate();
  expect(join).not.toHaveBeenCalled();
});
