import { BarrierMissed, Cancelled, Closed, SessionExpired } from "@synod/calls/internal";
import { expect, test, vi } from "vitest";
import { KeyValueClient } from "../src/index.ts";
import { after, answerTo, failureOf, heldTime } from "./client-time.ts";
import { connectToOneNode } from "./one-node.ts";

const ttlMs = 1000;
const newStore = (): KeyValueClient => new KeyValueClient(connectToOneNode(heldTime).connection);

test("a barrier lets clients pass in complete groups, again and again, without those that have gone", async () => {
  using store = newStore();
  const passed: number[] = [];
  const come = async (): Promise<void> => void passed.push(await store.barrier("start", { size: 3, ttlMs }));
  const giving = new AbortController();
  const given = store.barrier("start", { size: 3, ttlMs, signal: giving.signal });
  const failure = failureOf(given);
  const waiting = [come()];
  await after(3 * ttlMs);
  giving.abort();
  expect(await failure).toBeInstanceOf(Cancelled);
  waiting.push(come());
  await after(ttlMs);
  expect(passed).toEqual([]);
  waiting.push(...Array.from({ length: 4 }, come));
  await answerTo(Promise.all(waiting));
  expect(passed.toSorted()).toEqual([0, 0, 1, 1, 2, 2]);
  await after(ttlMs);
  expect(await answerTo(store.leases())).toEqual([]);
});

test("clients that come at once pass in the order of their calls, with few transactions each", async () => {
  using store = newStore();
  const transact = vi.spyOn(store, "transact");
  const calls = Array.from({ length: 100 }, () => store.barrier("start", { size: 5 }));
  expect(await answerTo(Promise.all(calls))).toEqual(calls.map((_, index) => index % 5));
  // One to add its key, and one for a group.
  expect(transact.mock.calls.length).toBeLessThanOrEqual(2 * calls.length);
});

test("a client whose key has expired comes again, and one with another size is refused", async () => {
  using store = newStore();
  const waiting = store.barrier("start", { size: 2, ttlMs });
  await after(ttlMs);
  const [lease = 0n] = await answerTo(store.leases());
  await answerTo(store.revokeLease(lease));
  await after(ttlMs);
  expect(await failureOf(store.barrier("start", { size: 3, ttlMs }))).toEqual(
    new RangeError("size: another client waits at this barrier with 2, got 3"),
  );
  // Clients that wait also continue after a compaction.
  for (const value of ["1", "2", "3"]) await answerTo(store.put("other", value));
  await answerTo(store.compact((await answerTo(store.range({ key: Buffer.from("other") }))).revision));
  await after(ttlMs);
  expect(await answerTo(Promise.all([waiting, store.barrier("start", { size: 2, ttlMs })]))).toEqual([0, 1]);
});

test("a client that cannot learn any more whether its group has passed is told so, and does not wait for another", async () => {
  using store = newStore();
  const range = store.range.bind(store);
  const { promise: isBack, resolve: comeBack } = Promise.withResolvers<void>();
  vi.spyOn(store, "range").mockImplementationOnce((...given) => isBack.then(() => range(...given)));
  const away = store.barrier("start", { size: 2, ttlMs });
  await after(ttlMs);
  expect(await answerTo(store.barrier("start", { size: 2, ttlMs }))).toBe(1);
  await after(ttlMs);
  for (const lease of await answerTo(store.leases())) await answerTo(store.revokeLease(lease));
  await answerTo(store.put("other", "1"));
  await answerTo(store.compact((await answerTo(store.range({ key: Buffer.from("other") }))).revision));
  comeBack();
  const failure = await failureOf(Promise.race([away, after(5 * ttlMs).then(() => "still waiting")]));
  expect(failure).toEqual(new BarrierMissed({ key: "start" }));
});

test.each([
  ["still exists", 0],
  ["has ended", new BarrierMissed({ key: "start" })],
])("a client whose session expires as it arrives is counted once, if its lease %s", async (lease, expected) => {
  using store = newStore();
  const transact = store.transact.bind(store);
  const { promise: lostAnswer, reject: expire } = Promise.withResolvers<never>();
  vi.spyOn(store, "transact").mockImplementationOnce((...given) => transact(...given).then(() => lostAnswer));
  let outcome: unknown = "still waiting";
  const note = (result: unknown): void => void (outcome = result);
  store.barrier("start", { size: 2, ttlMs }).then(note, note);
  await after(ttlMs);
  expect(await answerTo(store.barrier("start", { size: 2, ttlMs }))).toBe(1);
  await after(ttlMs);
  if (lease === "has ended") for (const id of await answerTo(store.leases())) await answerTo(store.revokeLease(id));
  expire(new SessionExpired());
  await after(ttlMs);
  expect(outcome).toEqual(expected);
});

test("a client whose lease ends before its arrival arrives with a new one", async () => {
  using store = newStore();
  const grant = store.grantLease.bind(store);
  vi.spyOn(store, "grantLease").mockImplementationOnce(async (...given) => {
    const lease = await grant(...given);
    await store.revokeLease(lease.id);
    return lease;
  });
  expect(await answerTo(store.barrier("start", { size: 1, ttlMs }))).toBe(0);
});

test("a group does not pass if one of its clients leaves just before", async () => {
  using store = newStore();
  const giving = new AbortController();
  const given = store.barrier("start", { size: 2, ttlMs, signal: giving.signal }).catch((failure: unknown) => failure);
  await after(ttlMs / 2);
  const transact = store.transact.bind(store);
  vi.spyOn(store, "transact")
    .mockImplementationOnce(transact)
    .mockImplementationOnce((...call) => (giving.abort(), transact(...call)));
  const waiting = store.barrier("start", { size: 2, ttlMs });
  expect(await answerTo(given)).toBeInstanceOf(Cancelled);
  expect(await answerTo(Promise.all([waiting, store.barrier("start", { size: 2, ttlMs })]))).toEqual([0, 1]);
});

test("a client finds its number in its key if the history is compacted", async () => {
  using store = newStore();
  const range = store.range.bind(store);
  const { promise: isBack, resolve: comeBack } = Promise.withResolvers<void>();
  vi.spyOn(store, "range").mockImplementationOnce((...given) => isBack.then(() => range(...given)));
  const away = store.barrier("start", { size: 2 });
  await after(ttlMs / 2);
  expect(await answerTo(store.barrier("start", { size: 2 }))).toBe(1);
  await answerTo(store.put("other", "1"));
  await answerTo(store.compact((await answerTo(store.range({ key: Buffer.from("other") }))).revision));
  comeBack();
  expect(await answerTo(Promise.race([away, after(ttlMs).then(() => "still waiting")]))).toBe(0);
});

test("a client that has passed is not refused because of a client with another size", async () => {
  using store = newStore();
  const waiting = store.barrier("start", { size: 2 });
  await after(ttlMs / 2);
  // The refused client ends before it has removed its key.
  vi.spyOn(store, "revokeLease").mockRejectedValueOnce(new Closed()).mockRejectedValueOnce(new Closed());
  expect(await failureOf(store.barrier("start", { size: 3 }))).toBeInstanceOf(RangeError);
  const last = store.barrier("start", { size: 2 }).catch((failure: unknown) => failure);
  expect(await answerTo(Promise.all([waiting, last]))).toEqual([0, 1]);
});

test("a group that no transaction could let pass is refused before anyone waits", async () => {
  using store = newStore();
  expect(await failureOf(store.barrier("start", { size: 4097 }))).toEqual(
    new RangeError("size: expected an integer from 1 to 4096, got 4097"),
  );
});
