import { newStore as newStoreMachine } from "@synod/machines";
import { limits } from "@synod/protocol";
import * as Effect from "effect/Effect";
import { expect, test, vi } from "vitest";
import { Cancelled, KeyValue, KeyValueClient, LockLost, SessionExpired, Timeout } from "../src/index.ts";
import { UnreadableReply, type Lock } from "../src/index.ts";
import { tellHolders } from "../src/key-value/lock-holder.ts";
import { placeIn, queueOf } from "../src/key-value/lock-record.ts";
import { lockStoreOf, type LockStore } from "../src/key-value/lock-store.ts";
import { passed, pause } from "../src/base/pause.ts";
import { nextOf, promiseOf, resultOf, type Routine } from "../src/base/routine.ts";
import { takeLock } from "../src/key-value/take-lock.ts";
import { takeEarlierLock } from "./earlier-lock.ts";
import { after, answerTo, heldTime } from "./client-time.ts";
import { connectToOneNode } from "./one-node.ts";

const ttlMs = 1000;
const newStore = (): KeyValueClient => new KeyValueClient(connectToOneNode(heldTime).connection);

test("an effect that loses a race for two free locks releases its lock", async () => {
  using store = newStore();
  const effects = KeyValue.over(store);
  await answerTo(Effect.runPromise(Effect.scoped(Effect.race(effects.lock("a"), effects.lock("b")))));
  expect(await answerTo(Promise.all([store.holder("a"), store.holder("b")]))).toEqual([undefined, undefined]);
});

test("confirmations make no record longer, because a full store would refuse them", async () => {
  using store = newStore();
  const lock = await answerTo(store.lock("jobs", { ttlMs }));
  const waiting = store.lock("jobs", { ttlMs });
  const records = async () => (await answerTo(store.entries())).entries.map(({ value }) => value);
  await after(ttlMs);
  const early = await records();
  await after(4 * ttlMs);
  const late = await records();
  expect(new Set([...early, ...late]).size).toBe(4);
  expect(late.map(({ length }) => length)).toEqual(early.map(({ length }) => length));
  await answerTo(Promise.all([lock.release(), waiting]));
});

test("a lock has one holder at a time, and a waiting client gets it at once when it is released", async () => {
  using store = newStore();
  const first = await answerTo(store.lock("jobs", { ttlMs, holder: "one" }));
  let second: { readonly token: number } | undefined;
  const waiting = store.lock("jobs", { ttlMs }).then((lock) => (second = lock));
  await after(10 * ttlMs);
  expect([first.isHeld, second]).toEqual([true, undefined]);
  expect(JSON.parse((await answerTo(store.get("jobs"))) ?? "")).toMatchObject({ holder: "one", token: first.token });
  const before = heldTime.now();
  await answerTo(first.release());
  await answerTo(waiting);
  expect(heldTime.now() - before).toBeLessThan(ttlMs / 2);
  expect([first.isHeld, first.signal.aborted, second?.token]).toEqual([
    false,
    true,
    expect.toSatisfy((token: number) => token > first.token),
  ]);
});

test("a silent holder loses the lock after its `ttlMs`, and not earlier", async () => {
  using store = newStore();
  await answerTo(store.put("jobs", JSON.stringify({ token: 7, id: "gone", ttlMs })));
  const before = heldTime.now();
  const lock = await answerTo(store.lock("jobs", { ttlMs }));
  expect(lock.token).toBe(8);
  // The tenth allows for clocks that run at different speeds.
  expect(heldTime.now() - before).toBeGreaterThan(1.1 * ttlMs);
});

test("the times of many dead waiters run out together", async () => {
  using store = newStore();
  const placeOf = (call: number): string => placeIn(queueOf("jobs"), 0, 0, call, "gone");
  const record = JSON.stringify({ token: 0, id: "gone", ttlMs });
  await answerTo(Promise.all(Array.from({ length: 400 }, (_, call) => store.put(placeOf(call), record))));
  const before = heldTime.now();
  await answerTo(store.lock("jobs", { ttlMs }));
  expect(heldTime.now() - before).toSatisfy((ms: number) => ms > ttlMs && ms < 4 * ttlMs);
});

test("a holder that cannot reach the cluster learns that it has lost the lock before another client can get it", async () => {
  const { connection, closeNode } = connectToOneNode(heldTime);
  using store = new KeyValueClient(connection);
  const lock = await answerTo(store.lock("jobs", { ttlMs }));
  closeNode();
  await after(ttlMs);
  expect([lock.isHeld, lock.signal.reason]).toEqual([false, new LockLost({ key: "jobs" })]);
});

test("a waiting client may give up, and a key with another value is not taken for a lock", async () => {
  using store = newStore();
  const lock = await answerTo(store.lock("jobs", { ttlMs }));
  const giving = new AbortController();
  const waiting = store.lock("jobs", { signal: giving.signal }).catch((failure: unknown) => failure);
  await after(ttlMs);
  giving.abort();
  expect(await answerTo(waiting)).toBeInstanceOf(Cancelled);
  await answerTo(lock.release());
  await answerTo(store.put("city", "Vienna"));
  await expect(answerTo(store.lock("city"))).rejects.toThrow(UnreadableReply);
});

test("waiting clients get the lock in the order of their calls, except those that have left", async () => {
  using store = newStore();
  const first = await answerTo(store.lock("jobs", { ttlMs }));
  const order: number[] = [];
  const giving = new AbortController();
  const given = store.lock("jobs", { ttlMs, signal: giving.signal }).catch((failure: unknown) => failure);
  const gone = JSON.stringify({ token: 0, id: "gone", ttlMs, beat: 7 });
  await answerTo(store.put(placeIn(queueOf("jobs"), 0, 0, 0, "gone"), gone));
  const waiting = Array.from({ length: 5 }, async (_, index) => {
    const lock = await store.lock("jobs", { ttlMs });
    order.push(index);
    await lock.release();
  });
  await after(3 * ttlMs);
  giving.abort();
  expect(await given).toBeInstanceOf(Cancelled);
  await answerTo(first.release());
  await answerTo(Promise.all(waiting));
  expect(order).toEqual([0, 1, 2, 3, 4]);
  // The queue has left no keys.
  expect(await answerTo(store.keys())).toEqual({ keys: ["jobs"], next: undefined });
});

test("a write to a lock wakes only one of the waiting clients", async () => {
  const { connection } = connectToOneNode(heldTime);
  const store = lockStoreOf(connection.session, () => false);
  let reads = 0;
  const counting: LockStore = {
    ...store,
    entries(...call) {
      reads += 1;
      return store.entries(...call);
    },
  };
  const take = (): Promise<Lock> => promiseOf(takeLock(counting, heldTime, "jobs", { ttlMs: 60_000 }));
  const first = await answerTo(take());
  for (let client = 0; client < 100; client++) take().catch(() => undefined);
  await after(1000);
  const writes = 10;
  const before = reads;
  for (let write = 1; write <= writes; write++) {
    const text = (await answerTo(promiseOf(store.get("jobs")))) ?? "";
    await answerTo(promiseOf(store.put("jobs", `${text} `)));
    await after(100);
  }
  // One write to the lock, and one to the queue.
  expect(reads - before).toBe(2 * writes);
  expect(first.isHeld).toBe(true);
  connection.close();
});

test("clients can wait for a lock whose key has the largest size", async () => {
  using store = newStore();
  const key = "k".repeat(limits.keyBytes);
  const first = await answerTo(store.lock(key, { ttlMs }));
  const waiting = store.lock(key, { ttlMs });
  await after(ttlMs);
  await answerTo(first.release());
  expect((await answerTo(waiting)).isHeld).toBe(true);
});

test("tokens grow even if the key is deleted, and whichever client takes the lock", async () => {
  using store = newStore();
  const tokens: number[] = [];
  for (let round = 0; round < 3; round++) {
    for (const take of [takeEarlierLock, () => store.lock("jobs", { ttlMs })]) {
      const lock = await answerTo(take(store, "jobs", ttlMs));
      tokens.push(lock.token);
      await answerTo(lock.release());
    }
    await answerTo(store.delete("jobs"));
    const lock = await answerTo(store.lock("jobs", { ttlMs }));
    tokens.push(lock.token);
    await answerTo(lock.release());
  }
  expect(tokens).toEqual([...new Set(tokens)].sort((one, other) => one - other));
});

test("clients of earlier releases and new ones never hold a lock at the same time", async () => {
  using store = newStore();
  let holders = 0;
  let most = 0;
  let highest = 0;
  const work = async (take: () => Promise<{ readonly token: number; release(): Promise<void> }>): Promise<void> => {
    for (let round = 0; round < 5; round++) {
      const lock = await take();
      holders += 1;
      most = Math.max(most, holders);
      expect(lock.token).toBeGreaterThan(highest);
      highest = lock.token;
      await store.append("log", ".");
      holders -= 1;
      await lock.release();
    }
  };
  const earlier = (): ReturnType<typeof takeEarlierLock> => takeEarlierLock(store, "jobs", ttlMs);
  const now = (): ReturnType<KeyValueClient["lock"]> => store.lock("jobs", { ttlMs });
  await answerTo(Promise.all([work(earlier), work(now), work(earlier), work(now)]));
  expect(most).toBe(1);
});

/** The keys of locks on one node. The answer to the next write to the key of a lock may get lost. */
function losing(): {
  readonly store: LockStore;
  next: Error | undefined;
  readonly text: () => Promise<string | undefined>;
} {
  const { connection } = connectToOneNode(heldTime);
  const store = lockStoreOf(connection.session, () => false);
  const lossy = {
    next: undefined as Error | undefined,
    text: () => answerTo(promiseOf(store.get("jobs"))),
    store: {
      ...store,
      *cas(...call: Parameters<LockStore["cas"]>) {
        const isStored = yield* store.cas(...call);
        const failure = call[2].includes("beat") ? lossy.next : undefined;
        if (failure === undefined) return isStored;
        lossy.next = undefined;
        throw failure;
      },
    },
  };
  return lossy;
}

test("a lock that was taken after its caller had given up is released", async () => {
  const lossy = losing();
  lossy.next = new Cancelled({ reason: "enough" });
  await expect(answerTo(promiseOf(takeLock(lossy.store, heldTime, "jobs")))).rejects.toThrow(Cancelled);
  expect(JSON.parse((await lossy.text()) ?? "")).toEqual({ token: expect.any(Number) });
});

test("a holder keeps the lock when the answer to one of its writes is lost", async () => {
  const lossy = losing();
  const lock = await answerTo(promiseOf(takeLock(lossy.store, heldTime, "jobs", { ttlMs })));
  lossy.next = new Timeout({ afterMs: 1 });
  await after(5 * ttlMs);
  expect([lock.isHeld, lossy.next]).toEqual([true, undefined]);
  await answerTo(lock.release());
});

test("after a recovery, a waiter gives the holder its whole time again", async () => {
  let generation = 0;
  using store = new KeyValueClient(connectToOneNode(heldTime, newStoreMachine(), () => generation).connection);
  await answerTo(store.put("jobs", JSON.stringify({ token: 7, id: "cut off", ttlMs: 3 * ttlMs, beat: 3 })));
  const waiting = store.lock("jobs", { ttlMs });
  await after(ttlMs);
  // The holder has confirmed the lock now, but only at nodes that are lost.
  const confirmedAt = heldTime.now();
  generation = 1;
  await answerTo(waiting);
  expect(heldTime.now() - confirmedAt).toBeGreaterThan(3 * ttlMs);
});

test("a holder whose confirmation was lost in a recovery does not write the same text again", async () => {
  using store = newStore();
  const lock = await answerTo(store.lock("jobs", { ttlMs }));
  const changes = store.watch("jobs");
  const next = async (): Promise<string> => (await answerTo(changes.next())).value?.value ?? "";
  const [kept, lost] = [await next(), await next()];
  await answerTo(store.put("jobs", kept));
  expect(await next()).toBe(kept);
  expect([kept, lost]).not.toContain(await next());
  expect(lock.isHeld).toBe(true);
});

test("a lock that was not held for a moment stays lost, although its confirmation is answered afterwards", async () => {
  const own = lockStoreOf(connectToOneNode(heldTime).connection.session, () => false);
  const held: boolean[] = [];
  let blockedMs = 0;
  function* cas(...call: Parameters<LockStore["cas"]>) {
    const isStored = yield* own.cas(...call);
    if (held.length !== 1) return isStored;
    // The process is blocked, so no timer runs before it gets the answer.
    blockedMs = 0.8 * ttlMs;
    held.push(lock.isHeld);
    return isStored;
  }
  const time = { ...heldTime, now: () => heldTime.now() + blockedMs };
  const lock: Lock = await answerTo(promiseOf(takeLock({ ...own, cas }, time, "jobs", { ttlMs })));
  held.push(lock.isHeld);
  await after(ttlMs);
  expect([...held, lock.isHeld, lock.signal.reason]).toEqual([true, false, false, new LockLost({ key: "jobs" })]);
});

test("a client that gets the answer to a read very late does not take a living holder for dead", async () => {
  const own = lockStoreOf(connectToOneNode(heldTime).connection.session, () => false);
  const lock = await answerTo(promiseOf(takeLock(own, heldTime, "jobs", { ttlMs: 6 * ttlMs, holder: "one" })));
  const delaysMs: number[] = [];
  function* entries(...call: Parameters<LockStore["entries"]>) {
    const answer = yield* own.entries(...call);
    for (const ms of delaysMs.splice(0)) yield* pause({ time: heldTime }, ms, undefined);
    return answer;
  }
  const holders = tellHolders({ ...own, entries }, heldTime, "jobs");
  expect(await answerTo(promiseOf(nextOf(holders)))).toMatchObject({ by: { holder: "one" } });
  // After a slow reader, the key is read again at once, and it has not changed yet.
  await after(1.1 * ttlMs);
  delaysMs.push(7 * ttlMs);
  const next = promiseOf(nextOf(holders));
  expect(await answerTo(Promise.race([next, after(10 * ttlMs)]))).toBeUndefined();
  await answerTo(lock.release());
  expect(await answerTo(next)).toEqual({ by: undefined });
});

test("a client that gets the answer to a read very late does not remove living clients from the queue", async () => {
  const own = lockStoreOf(connectToOneNode(heldTime).connection.session, () => false);
  const take = (store: LockStore) => promiseOf(takeLock(store, heldTime, "jobs", { ttlMs: 6 * ttlMs }));
  const lock = await answerTo(take(own));
  const earlier = take(own);
  await after(ttlMs / 2);
  let reads = 0;
  function* entries(...call: Parameters<LockStore["entries"]>) {
    const answer = yield* own.entries(...call);
    // Each attempt has two reads, and the second attempt follows the first at once.
    if (++reads === 4) yield* pause({ time: heldTime }, 7 * ttlMs, undefined);
    return answer;
  }
  const removal = vi.fn(own.delete);
  const later = take({ ...own, entries, delete: removal });
  await after(10 * ttlMs);
  expect(removal).not.toHaveBeenCalled();
  await answerTo(lock.release());
  for (const waiting of [earlier, later]) await answerTo((await answerTo(waiting)).release());
});

test("a lock is taken at once although the session expires before the answer", async () => {
  const lossy = losing();
  lossy.next = new SessionExpired();
  const before = heldTime.now();
  const lock = await answerTo(promiseOf(takeLock(lossy.store, heldTime, "jobs", { ttlMs })));
  expect(heldTime.now() - before).toBeLessThan(ttlMs / 2);
  await answerTo(lock.release());
});

test("a lock that expires before the answer arrives is taken again", async () => {
  const own = lockStoreOf(connectToOneNode(heldTime).connection.session, () => false);
  const delaysMs = [ttlMs];
  function* cas(...call: Parameters<LockStore["cas"]>) {
    const isStored = yield* own.cas(...call);
    if (call[2].includes("beat")) for (const ms of delaysMs.splice(0)) yield* pause({ time: heldTime }, ms, undefined);
    return isStored;
  }
  const lock = await answerTo(promiseOf(takeLock({ ...own, cas }, heldTime, "jobs", { ttlMs })));
  expect(lock.isHeld).toBe(true);
  await answerTo(lock.release());
});

test.each([
  ["that takes it is answered late", 1, false],
  ["that confirms it is answered late", 2, false],
  ["that confirms it gets no answer", 2, true],
])("a lock ends `ttlMs` after its last write, also if the write %s", async (_, writes, isLost) => {
  const own = lockStoreOf(connectToOneNode(heldTime).connection.session, () => false);
  const expired = Promise.withResolvers<void>();
  let left = writes;
  function* cas(...call: Parameters<LockStore["cas"]>) {
    // No later write takes effect.
    if (left === 0 && (yield* own.get("jobs")) === call[1]) throw new Timeout({ afterMs: 1 });
    const isStored = yield* own.cas(...call);
    if (!isStored || !call[2].includes("beat") || --left > 0) return isStored;
    expired.resolve(passed(ttlMs, heldTime));
    yield* pause({ time: heldTime }, 0.4 * ttlMs, undefined);
    if (isLost) throw new Timeout({ afterMs: 1 });
    return true;
  }
  const lock = await answerTo(promiseOf(takeLock({ ...own, cas }, heldTime, "jobs", { ttlMs })));
  await answerTo(expired.promise);
  expect(lock.isHeld).toBe(false);
});

test.each(["releases", "confirms"])("a holder that %s its lock leaves the record of another holder", async (step) => {
  using store = newStore();
  const lock = await answerTo(store.lock("jobs", { ttlMs }));
  const other = JSON.stringify({ token: lock.token + 1, id: "other", ttlMs, beat: 7 });
  await answerTo(store.put("jobs", other));
  await (step === "releases" ? answerTo(lock.release()) : after(0.7 * ttlMs));
  expect([lock.isHeld, await answerTo(store.get("jobs"))]).toEqual([false, other]);
});

test("tokens grow although the key is deleted and made again between a client's read and its write", async () => {
  const own = lockStoreOf(connectToOneNode(heldTime).connection.session, () => false);
  const take = (cas = own.cas) => takeLock({ ...own, cas }, heldTime, "jobs", { ttlMs });
  function* onlyMakes(...call: Parameters<LockStore["cas"]>): Routine<boolean> {
    yield* own.cas(...call);
    throw new Timeout({ afterMs: 1 });
  }
  let between: Lock | undefined;
  function* overtaken(...call: Parameters<LockStore["cas"]>) {
    if (between === undefined && call[2].includes("beat")) {
      between = yield* take();
      yield* between.free();
      yield* own.delete("jobs");
      yield* resultOf(promiseOf(take(onlyMakes)).catch(() => undefined));
    }
    return yield* own.cas(...call);
  }
  const lock = await answerTo(promiseOf(take(overtaken)));
  expect(lock.token).toBeGreaterThan(between?.token ?? Infinity);
  await answerTo(lock.release());
});

test("a lock is not confused with a longer key, and its `ttlMs` is from a second to a day", async () => {
  using store = newStore();
  await answerTo(store.put("jobs/1", "data"));
  expect(await answerTo(store.holder("jobs"))).toBeUndefined();
  for (const wrong of [999, 86_400_001])
    await expect(answerTo(store.lock("jobs", { ttlMs: wrong }))).rejects.toThrow(RangeError);
});
