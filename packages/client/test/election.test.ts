import { Closed } from "@synod/calls/internal";
import { withoutSessions } from "@synod/node-state/internal";
import * as Effect from "effect/Effect";
import * as Stream from "effect/Stream";
import { expect, test } from "vitest";
import { KeyValue, KeyValueClient, type LockHolder } from "../src/index.ts";
import { after, answerTo, heldTime, pass } from "./client-time.ts";
import { connectToOneNode, leaveDeadPlace } from "./one-node.ts";

const ttlMs = 1000;
const newStore = (): KeyValueClient => new KeyValueClient(connectToOneNode(heldTime).connection);

test("every client can find the holder of a lock, and a dead holder is not reported", async () => {
  const { connection } = connectToOneNode(heldTime);
  using store = new KeyValueClient(connection);
  expect(await answerTo(store.holder("jobs"))).toBe(undefined);
  const lock = await answerTo(store.lock("jobs", { ttlMs, holder: "one" }));
  expect(await answerTo(store.holder("jobs"))).toEqual({ holder: "one", token: lock.token });
  await answerTo(lock.release());
  expect(await answerTo(store.holder("jobs"))).toBe(undefined);
  await answerTo(leaveDeadPlace(connection, "jobs", ttlMs));
  const before = heldTime.now();
  expect(await answerTo(store.holder("jobs"))).toBe(undefined);
  expect(heldTime.now() - before).toBeGreaterThan(ttlMs);
  // The second question need not wait for the dead holder again.
  const later = heldTime.now();
  expect(await answerTo(store.holder("jobs"))).toBe(undefined);
  expect(heldTime.now() - later).toBeLessThan(ttlMs);
  store.close();
  await expect(answerTo(store.holder("jobs"))).rejects.toThrow(Closed);
});

test("an election has one leader, which all clients see and which may resign", async () => {
  using store = newStore();
  const elections = ["one", "two"].map((holder) => ({ holder, election: store.election("leader") }));
  const seen: (string | undefined)[] = [];
  const watching = (async () => {
    for await (const leader of store.election("leader").leaders()) {
      seen.push(leader?.holder);
      if (seen.length === 5) return;
    }
  })();
  let expected = 0;
  const seeNext = async (): Promise<void> => {
    expected += 1;
    while (seen.length < expected) await answerTo(new Promise<void>((resolve) => setImmediate(resolve)));
  };
  await seeNext();
  for (const { holder, election } of elections) {
    const leadership = await answerTo(election.campaign({ holder, ttlMs }));
    await seeNext();
    expect(await answerTo(election.leader())).toEqual({ holder, token: leadership.token });
    await answerTo(election.resign());
    expect(leadership.isHeld).toBe(false);
    await seeNext();
  }
  await watching;
  expect(seen).toEqual([undefined, "one", undefined, "two", undefined]);
  await answerTo(store.election("leader").resign());
});

test("Effect programs campaign in a scope, and see the leaders as a stream", async () => {
  using store = newStore();
  const election = KeyValue.over(store).election("leader");
  const leading = Effect.gen(function* () {
    const { token } = yield* election.campaign({ holder: "one", ttlMs });
    const leaders = yield* Stream.runCollect(Stream.take(election.leaders, 1));
    return { token, leader: yield* election.leader, leaders };
  });
  const { token, leader, leaders } = await answerTo(Effect.runPromise(Effect.scoped(leading)));
  const expected: LockHolder = { holder: "one", token };
  expect([leader, ...leaders]).toEqual([expected, expected]);
  pass(ttlMs);
  expect(await answerTo(Effect.runPromise(election.leader))).toBe(undefined);
});

test("the leaders end when the signal fires while the caller handles one", async () => {
  using store = newStore();
  const ending = new AbortController();
  const leaders = store.election("leader").leaders({ signal: ending.signal });
  expect(await answerTo(leaders.next())).toEqual({ done: false, value: undefined });
  ending.abort();
  expect(await leaders.next()).toEqual({ done: true, value: undefined });
});

test("a slow reader of the leaders is not given one that has died meanwhile", async () => {
  const { connection } = connectToOneNode(heldTime);
  using store = new KeyValueClient(connection);
  const leaders = store.election("leader").leaders();
  const leadership = await answerTo(store.lock("leader", { ttlMs, holder: "one" }));
  expect((await answerTo(leaders.next())).value).toMatchObject({ holder: "one" });
  await answerTo(leadership.release());
  await answerTo(leaveDeadPlace(connection, "leader", ttlMs));
  pass(3 * ttlMs);
  expect(await answerTo(leaders.next())).toEqual({ done: false, value: undefined });
  await answerTo(leaders.return(undefined));
});

test("a reader that was slow is told of the next leader at once", async () => {
  using store = newStore();
  const leaders = store.election("leader").leaders();
  expect(await answerTo(leaders.next())).toEqual({ done: false, value: undefined });
  pass(2 * ttlMs);
  const next = leaders.next();
  await after(ttlMs);
  const since = heldTime.now();
  await answerTo(store.lock("leader", { ttlMs: 60 * ttlMs, holder: "one" }));
  expect((await answerTo(next)).value).toMatchObject({ holder: "one" });
  expect(heldTime.now() - since).toBeLessThan(ttlMs);
  await answerTo(leaders.return(undefined));
});

test("a holder that comes back in a recovery is not taken for alive", async () => {
  let generation = 0;
  const { connection, replica, machine } = connectToOneNode(heldTime, undefined, () => generation);
  using store = new KeyValueClient(connection);
  await answerTo(leaveDeadPlace(connection, "leader", ttlMs));
  const holder = store.holder("leader");
  await after(ttlMs / 2);
  generation = 1;
  replica.restore([...withoutSessions([...replica.snapshot()], machine.name, 1_000_000)]);
  expect(await answerTo(holder)).toBeUndefined();
});
