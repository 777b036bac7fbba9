import { promiseOf, Cancelled, LockLost, SessionExpired, Timeout } from "@synod/calls/internal";
import { StoreWithMachines, withoutSessions } from "@synod/node-state/internal";
import { newStore, lockCalls } from "@synod/store/internal";
import * as Effect from "effect/Effect";
import { expect, test, vi } from "vitest";
import { KeyValue, KeyValueClient } from "../src/index.ts";
import { takeLock } from "../src/key-value/lock.ts";
import { after, answerTo, failureOf, heldTime, pass } from "./client-time.ts";
import { connectToOneNode, leaveDeadPlace, loseNextAnswer, sizeOf } from "./one-node.ts";

const ttlMs = 1000;

function open(machine?: StoreWithMachines) {
  const node = connectToOneNode(heldTime, machine);
  const store = new KeyValueClient(node.connection);
  return { ...node, store, [Symbol.dispose]: () => store.close() };
}

test("a lock has one holder at a time, and a waiting client gets it at once when it is released", async () => {
  using node = open();
  const { store } = node;
  const first = await answerTo(store.lock("jobs", { ttlMs }));
  const taken = vi.fn();
  const waiting = store.lock("jobs", { ttlMs: 60 * ttlMs });
  void waiting.then(taken);
  await after(5 * ttlMs);
  expect([first.isHeld, taken.mock.calls]).toEqual([true, []]);
  const before = heldTime.now();
  await answerTo(first.release());
  expect((await answerTo(waiting)).token).toBeGreaterThan(first.token);
  expect(heldTime.now() - before).toBeLessThan(ttlMs / 4);
  expect([first.isHeld, first.signal.aborted]).toEqual([false, true]);
});

test.each([
  ["lock", (store: KeyValueClient, signal: AbortSignal) => store.lock("jobs/a", { ttlMs, signal })],
  ["semaphore", (store: KeyValueClient, signal: AbortSignal) => store.semaphore("jobs/a", { size: 1, ttlMs, signal })],
])("no write to the keys gives a %s two holders, and it changes no key and leaves nothing", async (_, take) => {
  using node = open();
  const { store, machine } = node;
  const ticket = JSON.stringify({ token: 42 });
  await answerTo(store.put("jobs/a", ticket));
  const sizeBytes = sizeOf(machine);
  const giving = new AbortController();
  const lock = await answerTo(take(store, giving.signal));
  expect(await answerTo(store.entries())).toMatchObject({ entries: [{ key: "jobs/a", value: ticket }] });
  await answerTo(Promise.all([store.put(lock.key, "other"), store.delete(lock.key)]));
  await answerTo(store.deletePrefix(""));
  const waiting = take(store, giving.signal);
  await after(3 * ttlMs);
  await answerTo(store.put("jobs/a", ticket, { lock }));
  giving.abort();
  await expect(waiting).rejects.toThrow(Cancelled);
  expect(lock.isHeld).toBe(true);
  await answerTo(lock.release());
  expect(sizeOf(machine)).toBe(sizeBytes);
});

test("breakLock passes a lock to the next client, and its former holder can neither write nor release it", async () => {
  using node = open();
  const { store } = node;
  expect(await answerTo(store.breakLock("jobs"))).toBe(false);
  const [released, confirmed] = await answerTo(Promise.all([store.lock("jobs"), store.lock("other", { ttlMs })]));
  const waiting = store.lock("jobs");
  expect(await answerTo(Promise.all([store.breakLock("jobs"), store.breakLock("other")]))).toEqual([true, true]);
  const next = await answerTo(waiting);
  expect(await failureOf(store.put("a", "1", { lock: released }))).toBeInstanceOf(LockLost);
  await answerTo(released.release());
  await answerTo(store.put("a", "1", { lock: next }));
  await after(ttlMs / 2);
  expect(confirmed.signal.reason).toEqual(new LockLost({ key: "other" }));
});

test("an effect that loses a race for two free locks releases its lock", async () => {
  using node = open();
  const effects = KeyValue.over(node.store);
  await answerTo(Effect.runPromise(Effect.scoped(Effect.race(effects.lock("a"), effects.lock("b")))));
  await after(100);
  expect(sizeOf(node.machine)).toBe(0);
});

test("without a leader, a waiting client ends a silent holder after its `ttlMs`, and many dead waiters with it", async () => {
  using node = open();
  await answerTo(Promise.all(Array.from({ length: 400 }, () => leaveDeadPlace(node.connection, "jobs", ttlMs))));
  const before = heldTime.now();
  await answerTo(node.store.lock("jobs", { ttlMs: 60 * ttlMs }));
  // The tenth allows for clocks that run at different speeds.
  expect(heldTime.now() - before).toSatisfy((ms: number) => ms > 1.1 * ttlMs && ms < 2 * ttlMs);
});

test("the leader removes a dead holder for which nobody waits, and not early", async () => {
  using node = open();
  await answerTo(leaveDeadPlace(node.connection, "jobs", ttlMs));
  for (const ms of [0, ttlMs, 0.2 * ttlMs]) {
    expect(sizeOf(node.machine)).toBeGreaterThan(0);
    pass(ms);
    node.runDue();
  }
  expect(sizeOf(node.machine)).toBe(0);
});

test("a holder that cannot reach the cluster learns that it has lost the lock before another client can get it", async () => {
  using node = open();
  const lock = await answerTo(node.store.lock("jobs", { ttlMs }));
  node.closeNode();
  await after(ttlMs);
  expect([lock.isHeld, lock.signal.reason]).toEqual([false, new LockLost({ key: "jobs" })]);
});

test("waiting clients get the lock in the order of their calls, except those that have left", async () => {
  using node = open();
  const { store } = node;
  const first = await answerTo(store.lock("jobs", { ttlMs }));
  const order: number[] = [];
  const giving = new AbortController();
  const given = store.lock("jobs", { ttlMs, signal: giving.signal }).catch((failure: unknown) => failure);
  await answerTo(leaveDeadPlace(node.connection, "jobs", ttlMs));
  const waiting = Array.from({ length: 5 }, async (_, index) => {
    await using _lock = await store.lock("jobs", { ttlMs });
    order.push(index);
  });
  await after(3 * ttlMs);
  giving.abort();
  expect(await given).toBeInstanceOf(Cancelled);
  await answerTo(Promise.all([first.release(), ...waiting]));
  expect([order, sizeOf(node.machine)]).toEqual([[0, 1, 2, 3, 4], 0]);
});

test("a release wakes the next client and the one behind it, however many clients wait", async () => {
  using node = open();
  const take = () => node.store.lock("jobs", { ttlMs: 60_000 });
  const first = await answerTo(take());
  for (let client = 0; client < 100; client++) take().catch(() => undefined);
  await after(500);
  const commands = vi.spyOn(node.connection.session, "submitCommand");
  await answerTo(first.release());
  await after(2 * ttlMs);
  expect(commands).toHaveBeenCalledTimes(3);
});

test.each([new Timeout({ afterMs: 1 }), new SessionExpired()])("a holder keeps its lock after $name", async (error) => {
  using node = open();
  const lock = await answerTo(node.store.lock("jobs", { ttlMs }));
  loseNextAnswer(node.connection, error);
  await after(3 * ttlMs);
  expect(lock.isHeld).toBe(true);
});

test("a lock is taken at once although the session expires before the answer", async () => {
  using node = open();
  loseNextAnswer(node.connection, new SessionExpired());
  const before = heldTime.now();
  await answerTo(node.store.lock("jobs", { ttlMs }));
  expect(heldTime.now() - before).toBeLessThan(ttlMs / 2);
});

/** The process is blocked before it gets the next answer of the store, so no timer runs. */
function blockable(node: ReturnType<typeof open>) {
  let blockedMs = 0;
  const time = { ...heldTime, now: () => heldTime.now() + blockedMs };
  const { machine } = node;
  const apply = machine.apply.bind(machine);
  return {
    link: { session: node.connection.session, time, isClosed: false },
    block: (ms: number) =>
      vi.spyOn(machine, "apply").mockImplementationOnce((...call) => ((blockedMs += ms), apply(...call))),
  };
}

test("a lock that expires before the answer arrives is taken again, and one that has expired stays lost", async () => {
  using node = open();
  const { link, block } = blockable(node);
  block(ttlMs);
  const lock = await answerTo(promiseOf(takeLock(link, "jobs", { size: 1, ttlMs })));
  expect(lock.isHeld).toBe(true);
  block(0.8 * ttlMs);
  await after(0.5 * ttlMs);
  expect([lock.isHeld, lock.signal.reason]).toEqual([false, new LockLost({ key: "jobs" })]);
});

test("a lock ends `ttlMs` after its last confirmation was sent, also if that is answered late", async () => {
  using node = open();
  const { link, block } = blockable(node);
  const lock = await answerTo(promiseOf(takeLock(link, "jobs", { size: 1, ttlMs })));
  block(0.4 * ttlMs);
  const confirms = vi.spyOn(node.connection.session, "submitCommand");
  while (confirms.mock.calls.length === 0) pass(10);
  await answerTo(node.store.get("a"));
  node.setDown(true);
  pass(0.6 * ttlMs);
  expect(lock.isHeld).toBe(false);
});

test("after a restore, tokens are above those that were lost, and what a waiter saw before ends no holder", async () => {
  using old = open();
  const { front = expect.unreachable() } = await answerTo(leaveDeadPlace(old.connection, "jobs", ttlMs));
  const backup = [...old.replica.snapshot()];
  await answerTo(old.store.breakLock("jobs"));
  const lost = await answerTo(old.store.lock("jobs"));
  const machine = new StoreWithMachines(newStore());
  using node = open(machine);
  node.replica.restore([...withoutSessions(backup, machine.name, 1_000_000)]);
  const expiry = lockCalls.expire(new TextEncoder().encode("jobs"), front, front.renewal, 10 * ttlMs);
  await answerTo(node.connection.session.command(expiry, () => undefined));
  await answerTo(node.store.put("a", "1", { lock: { key: "jobs", token: front.token } }));
  expect((await answerTo(node.store.lock("jobs"))).token).toBeGreaterThan(lost.token);
});

test.each(["old", 4711, null])("a program of an earlier release, as holder %j, never shares a lock", async (holder) => {
  using node = open();
  const { store } = node;
  const recordOf = (beat: number): string => JSON.stringify({ token: 70, id: "k3", holder, ttlMs, beat });
  const lease = await answerTo(store.grantLease({ ttlSeconds: 2 }));
  const place = JSON.stringify({ token: 2, id: "1", ttlMs: null });
  await answerTo(store.put("\0semaphore/uploads\0 1", place, { lease }));
  expect(await answerTo(store.cas("jobs", undefined, recordOf(1)))).toBe(true);
  const before = heldTime.now();
  const taking = store.lock("jobs");
  const uploading = store.semaphore("uploads", { size: 1 });
  expect((await answerTo(taking)).token).toBeGreaterThan(70);
  expect(heldTime.now() - before).toBeGreaterThan(ttlMs);
  await answerTo(uploading);
  expect(heldTime.now() - before).toBeGreaterThan(2000);
  expect(await answerTo(store.count())).toBe(0);
  for (const write of [
    () => store.cas("jobs", undefined, recordOf(2)),
    () => store.put("\0semaphore/", place, { lease }),
  ])
    await expect(answerTo<unknown>(write())).rejects.toThrow("upgrade this program");
});

test("the `ttlMs` of a lock is from a second to a day", async () => {
  using node = open();
  for (const wrong of [999, 86_400_001])
    await expect(node.store.lock("jobs", { ttlMs: wrong })).rejects.toThrow(RangeError);
});
