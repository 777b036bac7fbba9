import { performance } from "node:perf_hooks";
import { expect, onTestFinished, test, vi } from "vitest";
import { LeaseKeepAliveRequest } from "../src/messages/lease.ts";
import { encode } from "../src/protobuf/encode.ts";
import type { StreamMethod } from "../src/server/method.ts";
import { leaseMethods } from "../src/services/lease.ts";
import { RenewalBatches } from "../src/services/renewal-batches.ts";

/** Three streams that have each had an answer, and a clock that stands still. */
async function streams() {
  const clock = vi.spyOn(performance, "now").mockReturnValue(0);
  onTestFinished(() => clock.mockRestore());
  const batches = new RenewalBatches();
  const started: string[] = [];
  const open = () =>
    batches.forStream(async (lease: string) => {
      started.push(lease);
      if (lease === "fails") throw new Error("no leader");
      return lease;
    });
  const one = open();
  const two = open();
  const three = open();
  await Promise.all([one("first"), two("first"), three("first")]);
  started.length = 0;
  return { clock, started, open, one, two, three };
}

test("renewals after a pause wait, and start together", async () => {
  const { clock, started, one, two } = await streams();
  for (const nowMs of [1000, 2000]) {
    clock.mockReturnValue(nowMs);
    const first = one("a");
    const second = two("b");
    await Promise.resolve();
    expect(started).toEqual([]);
    await first;
    expect(started.splice(0)).toEqual(["a", "b"]);
    expect(await second).toBe("b");
  }
});

test("the first renewal of a stream, and those of a loop, pass renewals that wait", async () => {
  const { clock, started, open, one } = await streams();
  clock.mockReturnValue(1000);
  const waiting = one("timer");
  const looping = open();
  for (const lease of ["first", "second", "third"]) await looping(lease);
  await waiting;
  expect(started).toEqual(["first", "second", "third", "timer"]);
});

test("a renewal does not pass an earlier one of its stream", async () => {
  const { clock, started, one } = await streams();
  const slow = one("a");
  clock.mockReturnValue(1000);
  const waiting = one("b");
  await slow;
  await Promise.all([waiting, one("c")]);
  void one("loop");
  expect(started).toEqual(["a", "b", "c", "loop"]);
});

test("a renewal that fails does not fail its batch", async () => {
  const { clock, one, two, three } = await streams();
  clock.mockReturnValue(1000);
  const outcomes = await Promise.allSettled([one("a"), two("fails"), three("c")]);
  expect(outcomes.map(({ status }) => status)).toEqual(["fulfilled", "rejected", "fulfilled"]);
});

test("the service lets a renewal after a pause wait, and a new stream pass it", async () => {
  const clock = vi.spyOn(performance, "now").mockReturnValue(0);
  onTestFinished(() => clock.mockRestore());
  const renewed: bigint[] = [];
  const store = { renewLease: async (id: bigint) => void renewed.push(id) };
  const methods = leaseMethods({ knownRevision: 1, header: () => ({}), storeFor: () => store } as never);
  const keepAlive = methods.find(({ path }) => path.endsWith("/LeaseKeepAlive")) as StreamMethod;
  const requestFor = (ID: bigint) => encode(LeaseKeepAliveRequest, { ID });
  const answered = Promise.withResolvers<void>();
  await keepAlive.callBinary(
    async (take) => {
      await take(requestFor(1n));
      await answered.promise;
      clock.mockReturnValue(1000);
      await take(requestFor(2n));
      await keepAlive.callBinary(
        async (other) => other(requestFor(3n)),
        () => undefined,
        {} as never,
      );
    },
    () => void answered.resolve(),
    {} as never,
  );
  expect(renewed).toEqual([1n, 3n, 2n]);
});
