import { Cancelled, Closed, LockLost, Overloaded, SessionExpired, Timeout } from "@synod/calls/internal";
import { LimitError } from "@synod/replica";
import { newStore as newStoreMachine } from "@synod/store";
import * as Effect from "effect/Effect";
import { once } from "node:events";
import { expect, test, vi } from "vitest";
import { KeyValue, KeyValueClient } from "../src/index.ts";
import { nothingToDo } from "../src/key-value/write-options.ts";
import { after, answerTo, failureOf, heldTime, pass } from "./client-time.ts";
import { connectToOneNode } from "./one-node.ts";

const ttlMs = 1000;
const newStore = (): KeyValueClient => new KeyValueClient(connectToOneNode(heldTime).connection);

test("an entry exists until its release, and comes again with its newest data after it has expired", async () => {
  using store = newStore();
  const keysByValue = async (): Promise<Readonly<Record<string, string>>> =>
    Object.fromEntries(
      (await answerTo(store.entries("services/billing/"))).entries.map(({ key, value }) => [value, key]),
    );
  const entry = await answerTo(store.register("services/billing", "a:1", { ttlMs }));
  const other = await answerTo(store.register("services/billing", "b:1", { ttlMs }));
  await after(3 * ttlMs);
  await answerTo(entry.update("a:2"));
  const first = await keysByValue();
  expect(Object.keys(first).toSorted()).toEqual(["a:2", "b:1"]);
  for (const lease of await answerTo(store.leases())) await answerTo(store.revokeLease(lease));
  await answerTo(entry.update("a:3"));
  await after(ttlMs);
  const second = await keysByValue();
  expect(Object.keys(second).toSorted()).toEqual(["a:3", "b:1"]);
  expect(Object.values(second)).not.toContain(first["b:1"]);
  // Another client deletes the entry, but not its lease.
  await answerTo(store.deletePrefix("services/billing/"));
  await after(ttlMs);
  expect(Object.keys(await keysByValue()).toSorted()).toEqual(["a:3", "b:1"]);
  await answerTo(entry.release());
  expect([entry.signal.aborted, await failureOf(entry.update("a:4"))]).toEqual([true, entry.signal.reason]);
  await after(ttlMs);
  expect(Object.keys(await keysByValue())).toEqual(["b:1"]);
  store.close();
  await after(ttlMs);
  expect(other.signal.reason).toBeInstanceOf(Closed);
});

test("an entry comes again without the data of updates that were refused", async () => {
  using store = newStore();
  const entry = await answerTo(store.register("billing", "first", { ttlMs }));
  const [, ...refusals] = await Promise.all([
    answerTo(entry.update("stored")),
    failureOf(entry.update("cancelled", { signal: AbortSignal.abort() })),
    failureOf(entry.update("x".repeat(2_000_000))),
  ]);
  expect(refusals).toEqual([expect.any(Cancelled), expect.any(LimitError)]);
  expect((await answerTo(store.entries("billing/"))).entries).toMatchObject([{ value: "stored" }]);
  await answerTo(store.deletePrefix("billing/"));
  await after(ttlMs);
  expect((await answerTo(store.entries("billing/"))).entries).toMatchObject([{ value: "stored" }]);
});

test("an update that waits for a new entry does not undo a later one", async () => {
  using store = newStore();
  const entry = await answerTo(store.register("billing", "first", { ttlMs }));
  await answerTo(store.deletePrefix("billing/"));
  const transact = store.transact.bind(store);
  const answered = Promise.withResolvers<void>();
  // The read with which the earlier update waits is answered only after the later one.
  vi.spyOn(store, "transact").mockImplementation(async (request, options) => {
    if (request === nothingToDo) await answered.promise;
    return transact(request, options);
  });
  const earlier = entry.update("earlier");
  await after(ttlMs / 4);
  await answerTo(entry.update("later"));
  answered.resolve();
  await answerTo(earlier);
  expect((await answerTo(store.entries("billing/"))).entries).toMatchObject([{ value: "later" }]);
});

test("an update keeps its deadline while the entry cannot be made again", async () => {
  const { connection, closeNode } = connectToOneNode(heldTime);
  using store = new KeyValueClient(connection);
  const entry = await answerTo(store.register("billing", "first", { ttlMs }));
  closeNode();
  await after(2 * ttlMs);
  expect(await failureOf(entry.update("late", { deadlineMs: 500 }))).toBeInstanceOf(Timeout);
});

test("an update keeps its deadline and signal while the cluster answers, but has no room for the entry", async () => {
  using store = newStore();
  const entry = await answerTo(store.register("billing", "first", { ttlMs }));
  vi.spyOn(store, "grantLease").mockRejectedValue(new Overloaded({ message: "no room", mayTakeEffect: false }));
  await answerTo(store.deletePrefix("billing/"));
  expect(await failureOf(entry.update("late", { deadlineMs: 500 }))).toBeInstanceOf(Timeout);
  const ending = new AbortController();
  const cancelled = failureOf(entry.update("cancelled", { deadlineMs: Infinity, signal: ending.signal }));
  await after(ttlMs);
  ending.abort();
  expect(await cancelled).toMatchObject({ _tag: "Cancelled", mayTakeEffect: true });
});

test("an update that waits for a new entry ignores staleMs, as every write does", async () => {
  using store = newStore();
  const entry = await answerTo(store.register("billing", "first", { ttlMs }));
  await answerTo(store.deletePrefix("billing/"));
  const transact = vi.spyOn(store, "transact");
  const shared = { deadlineMs: 5000, staleMs: 500 };
  await answerTo(entry.update("second", shared));
  expect(transact).toHaveBeenCalledWith(nothingToDo, expect.objectContaining({ staleMs: 0 }));
});

test("an entry with a long time to live ends soon after its client", async () => {
  const store = newStore();
  const entry = await answerTo(store.register("billing", "first", { ttlMs: 3_600_000 }));
  store.close();
  await after(1100);
  expect(entry.signal.reason).toBeInstanceOf(Closed);
});

test("Effect programs have an entry until their scope closes", async () => {
  using store = newStore();
  const effects = KeyValue.over(store);
  const registered = Effect.andThen(effects.register("services/billing", "a:1", { ttlMs }), effects.count("services/"));
  const counts = Effect.all([Effect.scoped(registered), effects.count("services/"), effects.barrier("b", { size: 1 })]);
  expect(await answerTo(Effect.runPromise(counts))).toEqual([1, 0, 0]);
});

const overloaded = new Overloaded({ message: "too many calls wait", mayTakeEffect: false });

test("an entry comes again although its client is overloaded for a while", async () => {
  using store = newStore();
  const entry = await answerTo(store.register("billing", "a", { ttlMs }));
  vi.spyOn(store, "grantLease").mockRejectedValueOnce(overloaded).mockRejectedValueOnce(overloaded);
  await answerTo(store.deletePrefix("billing/"));
  await after(2 * ttlMs);
  expect([entry.signal.aborted, (await answerTo(store.entries("billing/"))).entries.length]).toEqual([false, 1]);
});

test("keepLease continues after errors that pass, renews a long lease rarely, and ends soon after its client", async () => {
  const store = newStore();
  const { id } = await answerTo(store.grantLease({ ttlSeconds: 90 * 86_400 }));
  const renewals = vi.spyOn(store, "renewLease");
  renewals.mockRejectedValueOnce(overloaded).mockRejectedValueOnce(new SessionExpired());
  const ended = vi.fn();
  void store.keepLease(id).then(ended);
  await after(5000);
  expect([renewals.mock.calls.length, ended.mock.calls.length]).toEqual([3, 0]);
  store.close();
  await after(500);
  expect(ended).toHaveBeenCalled();
});

test("after an outage in which no lease expires, there is one entry, and none after its release", async () => {
  using store = newStore();
  const entry = await answerTo(store.register("billing", "first", { ttlMs }));
  const grants = vi.spyOn(store, "grantLease");
  const changes = store.watch("billing/");
  await answerTo(changes.next());
  pass(3 * ttlMs);
  // The new entry comes before the old one goes.
  expect((await answerTo(changes.next())).value).toMatchObject({ value: "first" });
  await after(ttlMs);
  expect(grants).toHaveBeenCalledOnce();
  await answerTo(entry.update("second"));
  expect((await answerTo(store.entries("billing/"))).entries).toMatchObject([{ value: "second" }]);
  await answerTo(entry.release());
  expect(await answerTo(store.count("billing/"))).toBe(0);
});

test.each(["grantLease", "transact"] as const)("a release during %s for a new entry leaves no key", async (call) => {
  using store = newStore();
  const entry = await answerTo(store.register("billing", "first", { ttlMs }));
  const revoke = store.revokeLease.bind(store);
  const arrival = Promise.withResolvers<void>();
  // Reads may overtake commands that are under way.
  vi.spyOn(store, "revokeLease").mockImplementation((...given) => arrival.promise.then(() => revoke(...given)));
  const send = store[call].bind(store);
  const sent = Promise.withResolvers<void>();
  vi.spyOn(store, call).mockImplementationOnce(async (request: unknown) => {
    await send(request as never);
    sent.resolve();
    await once(entry.signal, "abort");
    throw new Cancelled({ reason: entry.signal.reason });
  });
  pass(3 * ttlMs);
  await answerTo(sent.promise);
  const left = entry.release().then(() => store.count("billing/"));
  await after(ttlMs / 10);
  arrival.resolve();
  expect(await answerTo(left)).toBe(0);
});

test("the release of a lost entry does not fail while the cluster is down", async () => {
  const { connection, closeNode } = connectToOneNode(heldTime);
  using store = new KeyValueClient(connection);
  const entry = await answerTo(store.register("billing", "first", { ttlMs }));
  closeNode();
  await after(2 * ttlMs);
  await expect(answerTo(entry.release())).resolves.toBeUndefined();
});

test("an entry and a place notice that a recovery has lost their last write", async () => {
  const machine = newStoreMachine();
  using store = new KeyValueClient(connectToOneNode(heldTime, machine).connection);
  const entry = await answerTo(store.register("billing", "old", { ttlMs }));
  const first = await answerTo(store.semaphore("uploads", { size: 1, ttlMs }));
  const waiting = store.semaphore("uploads", { size: 1, ttlMs });
  await after(200);
  const backup = Array.from(machine.snapshot(), (part) => part.slice());
  await answerTo(Promise.all([entry.update("new"), first.release()]));
  const place = await answerTo(waiting);
  await after(ttlMs);
  expect(place.isHeld).toBe(true);
  machine.restore(backup);
  await after(ttlMs);
  expect((await answerTo(store.entries("billing/"))).entries.map(({ value }) => value)).toEqual(["new"]);
  expect(place.signal.reason).toBeInstanceOf(LockLost);
});

test("an update takes effect before the next write of its client", async () => {
  using store = newStore();
  const entry = await answerTo(store.register("billing", "old", { ttlMs }));
  const from = await answerTo(store.revision());
  await answerTo(Promise.all([entry.update("new"), store.put("later", "put")]));
  expect((await answerTo(store.watch("", { from }).next())).value).toMatchObject({ value: "new" });
});
