/** A call that is cancelled while the node prepares it must leave nothing behind. */
import { setImmediate } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import type { Call } from "../src/server/method.ts";
import { requestsOf } from "../src/server/requests.ts";
import type { Backing } from "../src/services/backing.ts";
import { leaseMethods } from "../src/services/lease.ts";
import { watchMethods } from "../src/services/watch.ts";
import type { Feed } from "../src/watch/feed.ts";

const callWith = (signal: AbortSignal) => ({ signal, peer: {} }) as unknown as Call;

test("a revocation that arrives together with its cancellation leaves the lease", async () => {
  const revokeLease = vi.fn(async () => 5);
  const backing = { storeFor: () => ({ revokeLease }), header: () => ({}) } as unknown as Backing;
  const method = leaseMethods(backing).find(({ path }) => path.endsWith("/LeaseRevoke"));
  if (method?.kind !== "unary") throw new Error("there is no method LeaseRevoke");
  const ending = new AbortController();
  const revoking = method.callJson({ ID: "1" }, callWith(ending.signal));
  ending.abort();
  await expect(revoking).rejects.toThrow("context canceled");
  expect(revokeLease).not.toHaveBeenCalled();
});

test("a watch whose stream ends during its creation does not join the feed, which it would never leave", async () => {
  const [asked, answered] = [Promise.withResolvers<void>(), Promise.withResolvers<number>()];
  const backing = {
    revision: () => (asked.resolve(), answered.promise),
    access: { of: async () => ({ requireRead: () => undefined }) },
    header: () => ({}),
  } as unknown as Backing;
  const join = vi.fn();
  const [method] = watchMethods(backing, { position: 5, reach: async () => undefined, join } as unknown as Feed);
  if (method?.kind !== "stream") throw new Error("Watch is a stream");
  async function* requests() {
    yield { create_request: { key: btoa("a") } };
  }
  const ending = new AbortController();
  const serving = method.callJson(requestsOf(requests()), () => undefined, callWith(ending.signal));
  await asked.promise;
  ending.abort();
  await serving;
  answered.resolve(5);
  await setImmediate();
  expect(join).not.toHaveBeenCalled();
});
