import { Semaphore } from "async-mutex";
import { StoreError } from "@synod/client";
import { expect, onTestFinished, test, vi } from "vitest";
import { WatchResponse } from "../src/messages/watch.ts";
import { decode } from "../src/protobuf/decode.ts";
import type { Backing } from "../src/services/backing.ts";
import { StepQueue, steps } from "../src/step-queue.ts";
import type { ChangesOptions, RevisionChanges } from "../src/store.ts";
import type { Events } from "../src/watch/events.ts";
import { Feed } from "../src/watch/feed.ts";
import { Watcher, type WatcherEnds } from "../src/watch/watcher.ts";
import { countAlive } from "./garbage.ts";

type Request = ConstructorParameters<typeof Watcher>[1];

const numbers = { createRevision: 2, modRevision: 2, version: 1, lease: 0n };

/** A store whose changes are those that the test tells. */
function newStore() {
  const asked: string[] = [];
  const previous: (boolean | undefined)[] = [];
  let requests = 0;
  let tell: (changes: RevisionChanges | undefined) => void = () => undefined;
  const changes = ({ key, end = new Uint8Array(), from, signal, ...options }: ChangesOptions) => {
    previous.push(options.previous);
    asked.push(`${text(key)} to ${text(end)} from ${from}`);
    const waiting: (RevisionChanges | undefined)[] = [];
    let wake = (): void => undefined;
    const tellThis: typeof tell = (told) => {
      waiting.push(told);
      wake();
    };
    tell = tellThis;
    signal?.addEventListener("abort", () => tellThis(undefined));
    return {
      requestProgress: () => void (requests += 1),
      async *[Symbol.asyncIterator]() {
        for (;;) {
          while (waiting.length === 0) await new Promise<void>((resolve) => (wake = resolve));
          const told = waiting.shift();
          if (told === undefined) return;
          yield told;
        }
      },
    };
  };
  const backing = { store: { changes }, header: () => ({}) } as unknown as Backing;
  const tellAll = async (revision: number, keys: readonly string[], value = Buffer.alloc(0)): Promise<void> => {
    const changed = keys.map((key) => ({ kind: "put", record: { key: Buffer.from(key), value, ...numbers } }));
    tell({ revision, changes: changed } as unknown as RevisionChanges);
    await settled();
  };
  return {
    asked,
    previous,
    requests: () => requests,
    backing,
    feed: new Feed(backing),
    tellAll,
    tell: (revision: number, ...keys: readonly string[]) => tellAll(revision, keys),
  };
}

/** Everything that needs no event of the system has happened. */
const settled = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));
const text = (bytes: Uint8Array): string => JSON.stringify(Buffer.from(bytes).toString());

const newTurns = () => ({ pastReads: new Semaphore(1), backlogSends: new Semaphore(1) });
const fastClient = { send: () => undefined, sendPast: () => undefined, room: async () => {}, hasRoom: () => true };

function follower(key: string, end?: string) {
  const taken: number[] = [];
  const take = ({ revision }: RevisionChanges): void => void taken.push(revision);
  return { key: Buffer.from(key), end: end === undefined ? undefined : Buffer.from(end), take, missed() {}, taken };
}

test("the store reports only changes of the range that contains all watches", async () => {
  const { feed, asked, tell } = newStore();
  await feed.reach(5);
  expect([feed.position, asked]).toEqual([5, []]);
  const [first, inner, last] = [follower("b", "d"), follower("c"), follower("x")];
  feed.join(first);
  feed.join(inner);
  expect(asked).toEqual([`"b" to "d" from 6`]);
  await tell(7, "c");
  feed.join(last);
  // This one was already under way. It may lack changes for the new watch, so the store reports it again.
  await tell(9, "b");
  expect(asked.slice(1)).toEqual([`"b" to "x\\u0000" from 8`]);
  expect([first.taken, inner.taken, last.taken]).toEqual([[7], [7], []]);
  await tell(8, "x");
  await tell(9, "b");
  expect([first.taken, inner.taken, last.taken]).toEqual([[7, 9], [7], [8]]);
  feed.leave(last);
  feed.leave(inner);
  await tell(12);
  expect(asked.slice(2)).toEqual([`"b" to "d" from 13`]);
  feed.leave(first);
  await tell(14);
  await feed.reach(20);
  expect([feed.position, asked.length]).toEqual([20, 3]);
  feed.close();
});

test("a revision that changed only other keys is reached by a progress report", async () => {
  const { feed, tell, requests } = newStore();
  feed.join(follower("a"));
  let isReached = false;
  const reaching = feed.reach(3).then(() => (isReached = true));
  expect(requests()).toBe(1);
  // This report was already under way when revision 3 was written.
  await tell(2);
  expect([isReached, requests()]).toEqual([false, 2]);
  await tell(3);
  await reaching;
  feed.close();
});

test("previous values are requested only for watches that want them", async () => {
  const { feed, previous, tell } = newStore();
  feed.join(follower("a"));
  feed.join({ ...follower("a"), wantsPrevious: true });
  await tell(1);
  expect(previous).toEqual([false, true]);
  feed.close();
});

test.each([
  ["other keys", follower("a", "z")],
  ["previous values", { ...follower("b", "c"), wantsPrevious: true }],
])("after a watch of %s has left, they are no longer requested, even if changes never pause", async (_, wide) => {
  const { feed, asked, previous, tell } = newStore();
  const stays = follower("b", "c");
  feed.join(wide);
  feed.join(stays);
  feed.leave(wide);
  const revisions = Array.from({ length: 1005 }, (_, index) => index + 1);
  for (const revision of revisions) await tell(revision, "b");
  expect([asked.slice(1), previous.slice(1)]).toEqual([[`"b" to "c" from 1001`], [false]]);
  expect(stays.taken).toEqual(revisions);
  feed.close();
});

test("one revision with many changes is enough for the feed to narrow its range", async () => {
  const { feed, asked, tellAll } = newStore();
  const wide = follower("a", "z");
  feed.join(wide);
  feed.join(follower("b", "c"));
  feed.leave(wide);
  await tellAll(1, new Array<string>(1000).fill("x"));
  expect(asked.slice(1)).toEqual([`"b" to "c" from 2`]);
  feed.close();
});

test("a feed whose watches have all left does not subscribe again, and forgets their range", async () => {
  const { feed, asked } = newStore();
  const short = [follower("a"), follower("z")];
  for (const each of short) feed.join(each);
  for (const each of short) feed.leave(each);
  await settled();
  feed.join(follower("b", "c"));
  expect(asked.slice(1)).toEqual([`"b" to "c" from 1`]);
  feed.close();
});

test("watches that come and go do not make the feed examine thousands of others each time", async () => {
  const admits = vi.spyOn(StepQueue.prototype, "admitsAtOnce").mockReturnValue(true);
  onTestFinished(() => admits.mockRestore());
  const { feed, asked, tell } = newStore();
  for (let left = 9999; left > 0; left--) feed.join(follower("a", "b"));
  const examined = vi.fn(() => false);
  feed.join(Object.defineProperty(follower("a"), "wantsPrevious", { get: examined }));
  examined.mockClear();
  for (let revision = 1; revision < 10; revision++) {
    const short = follower(`x${revision}`);
    feed.join(short);
    await settled();
    feed.leave(short);
    await tell(revision);
  }
  expect(examined).not.toHaveBeenCalled();
  await tell(10);
  expect(asked.at(-1)).toBe(`"a" to "b" from 11`);
  feed.close();
});

test("previous values are still requested after a watch of other keys has joined that wants none", async () => {
  const { feed, previous } = newStore();
  feed.join({ ...follower("a"), wantsPrevious: true });
  feed.join(follower("x"));
  await settled();
  expect(previous).toEqual([true, true]);
  feed.close();
});

/** A stream with watches from revision 6 on, whose client reads one message each time that the test says so. */
function slowWatch(place: ConstructorParameters<typeof Watcher>[3], key: string, count = 1, end = "") {
  const request = { key: Buffer.from(key), range_end: Buffer.from(end), filters: [], start_revision: 0 };
  const sent: unknown[] = [];
  let room: PromiseWithResolvers<void> | undefined = Promise.withResolvers();
  const send = (_: unknown, revision: number) => (sent.push(revision), (room ??= Promise.withResolvers()).promise);
  const ends: WatcherEnds = {
    send,
    sendPast: send,
    room: async () => room?.promise,
    hasRoom: () => room === undefined,
    ...newTurns(),
    failed: (why) => sent.push(why),
  };
  const start = (): Watcher => {
    const watcher = new Watcher(1, request as unknown as Request, 6, place, ends);
    watcher.start();
    onTestFinished(() => watcher.close());
    return watcher;
  };
  const watcher = start();
  for (let left = count - 1; left > 0; left--) start();
  const makeRoom = (): void => {
    room?.resolve();
    room = undefined;
  };
  const read = async (): Promise<void> => {
    makeRoom();
    await settled();
    await steps.wait();
    await settled();
  };
  return { watcher, sent, makeRoom, read };
}

test("the watches of a stream send their backlogs one message at a time, and a new change overtakes none", async () => {
  const { backing, feed, tell } = newStore();
  await feed.reach(5);
  const { sent, makeRoom, read } = slowWatch({ backing, feed }, "a", 2);
  await tell(6, "a");
  makeRoom();
  await tell(7, "a");
  await steps.wait();
  await settled();
  expect(sent).toEqual([6]);
  for (let left = 3; left > 0; left--) await read();
  expect(sent).toEqual([6, 6, 7, 7]);
  feed.close();
});

test("a watch that has sent its backlog or was closed does not count as one that waits", async () => {
  const { backing, feed, tell, tellAll } = newStore();
  await feed.reach(5);
  const [done, closed] = [slowWatch({ backing, feed }, "a"), slowWatch({ backing, feed }, "a")];
  slowWatch({ backing, feed }, "b");
  await settled();
  await tell(6, "a");
  await done.read();
  closed.watcher.close();
  const missed = [done, closed].map(({ watcher }) => vi.spyOn(watcher, "missed"));
  for (const revision of [7, 8, 9]) await tellAll(revision, ["b"], Buffer.alloc(6 * 1024 * 1024));
  for (const spy of missed) expect(spy).not.toHaveBeenCalled();
  feed.close();
});

test("a watch that is closed while it catches up gives its turn to the next one of its stream", async () => {
  const { backing, feed, asked } = newStore();
  await feed.reach(9);
  const { watcher, read } = slowWatch({ backing, feed }, "a", 2);
  await read();
  expect(asked).toHaveLength(1);
  watcher.close();
  await settled();
  expect(asked).toHaveLength(2);
  feed.close();
});

test("a watch keeps changes while its client is busy, sends them in order, and reports no progress meanwhile", async () => {
  const { backing, feed, asked, tell } = newStore();
  await feed.reach(5);
  const { watcher, sent, read } = slowWatch({ backing, feed }, "a");
  await tell(6, "a");
  await tell(7, "a");
  await read();
  await tell(8, "a");
  expect([sent, watcher.isCurrent]).toEqual([[6], false]);
  await read();
  await read();
  expect([sent, watcher.isCurrent]).toEqual([[6, 7, 8], true]);
  expect(asked).toHaveLength(1);
  feed.close();
});

test("after 16 MiB, the watch that has waited longest reads from the store, from its first unsent change on", async () => {
  const { backing, feed, asked, tellAll } = newStore();
  await feed.reach(5);
  const [first, second] = [slowWatch({ backing, feed }, "a"), slowWatch({ backing, feed }, "b")];
  await settled();
  const value = Buffer.alloc(5 * 1024 * 1024);
  await tellAll(40, ["a"], value);
  await tellAll(50, ["a"], value);
  await first.read();
  await tellAll(60, ["b"], value);
  await tellAll(70, ["b"], value);
  asked.length = 0;
  for (const { read } of [first, second, second]) await read();
  expect([first.sent, second.sent]).toEqual([[40], [60, 70]]);
  // Earlier revisions may be compacted.
  expect(asked).toEqual([`"a" to "" from 50`]);
  feed.close();
});

test("the watches of a stream share one revision of any size, and none reads it again", async () => {
  const { backing, feed, asked, tell, tellAll } = newStore();
  await feed.reach(5);
  const { sent, read } = slowWatch({ backing, feed }, "a", 2);
  await tellAll(6, new Array<string>(40_000).fill("a"), Buffer.alloc(500));
  await tell(7, "a");
  await tell(8, "a");
  for (let left = 4; left > 0; left--) await read();
  expect([sent, asked.length]).toEqual([[6, 6, 7, 7], 1]);
  feed.close();
});

test.each([
  ["the same range share their list of changes", () => "b", [6]],
  ["different ranges give up their lists at the limit", (index: number) => `b${index}`, []],
])("many watches of %s", async (_, endOf, sent) => {
  const { backing, feed, tellAll } = newStore();
  await feed.reach(5);
  const watches = Array.from({ length: 120 }, (_, index) => slowWatch({ backing, feed }, "a", 1, endOf(index)));
  await settled();
  await tellAll(6, [...new Array<string>(10_000).fill("a"), ...watches.map((_, index) => `b${index}`)]);
  await watches[0]?.read();
  expect(watches[0]?.sent).toEqual(sent);
  feed.close();
});

test("the references of many watches to small changes count for the limit, too", async () => {
  const { backing, feed, asked, tell } = newStore();
  await feed.reach(5);
  const { read } = slowWatch({ backing, feed }, "a", 1000);
  for (let revision = 6; revision < 140; revision++) await tell(revision, "a");
  await read();
  expect(asked.at(-1)).toBe(`"a" to "" from 6`);
  feed.close();
});

test("a watch that has long had no change continues where the feed has lost its place, not at its last change", async () => {
  const { backing, feed, asked, tell } = newStore();
  await feed.reach(5);
  const request = { key: Buffer.from("a"), range_end: Buffer.alloc(0), filters: [], prev_kv: false };
  const ends = { room: () => Promise.resolve(), ...newTurns() };
  const watcher = new Watcher(1, request as unknown as Request, 6, { backing, feed }, ends as unknown as WatcherEnds);
  watcher.start();
  await tell(50);
  watcher.missed(51);
  await settled();
  expect(asked.at(-1)).toBe(`"a" to "" from 51`);
  watcher.close();
  feed.close();
});

test("a watch that catches up sends a revision of any size in a message of its own", async () => {
  const { backing, feed, tell, tellAll } = newStore();
  await feed.reach(9);
  const request = { key: Buffer.from("a"), range_end: Buffer.from("b"), filters: [], prev_kv: false };
  const sent: unknown[] = [];
  const sendPast = (events: Buffer): undefined => void sent.push(decode(WatchResponse, events).events.length);
  const ends = { ...fastClient, sendPast, failed: (why: unknown) => sent.push(why) };
  const watcher = new Watcher(1, request as unknown as Request, 6, { backing, feed }, { ...ends, ...newTurns() });
  watcher.start();
  await settled();
  await tell(6, "a");
  await tell(7, "a");
  await tellAll(8, new Array<string>(200_000).fill("a"));
  await tell(9, "a");
  expect(sent).toEqual([2, 200_000, 1]);
  watcher.close();
  feed.close();
});

test("a watch that catches up keeps its turn until it has sent a first revision above 1 MiB", async () => {
  const { backing, feed, asked, tellAll } = newStore();
  await feed.reach(9);
  const { sent, read } = slowWatch({ backing, feed }, "a", 2);
  await read();
  await tellAll(6, ["a"], Buffer.alloc(2 * 1024 * 1024));
  await read();
  await tellAll(7, ["a"]);
  expect([sent.length, asked.length]).toEqual([1, 1]);
  await read();
  expect(asked).toHaveLength(2);
  feed.close();
});

test("a watch that has overtaken the feed reports no progress until the feed has reached it", async () => {
  const { feed, backing, tell } = newStore();
  await feed.reach(5);
  const request = { key: Buffer.from("a"), range_end: Buffer.alloc(0), start_revision: 3, filters: [] };
  const ends = { ...newTurns(), ...fastClient, failed() {} };
  const watcher = new Watcher(1, request as unknown as Request, 3, { backing, feed }, ends);
  watcher.start();
  await settled();
  await tell(7, "a");
  await expect.poll(() => watcher.isAhead).toBe(true);
  expect(watcher.isCurrent).toBe(false);
  await tell(7, "a");
  expect(watcher.isCurrent).toBe(true);
  feed.close();
});

test.for([
  ["knows of no change for its watches", { changes: [], through: 9 }, 9, 0],
  ["has a change that the watches have not got", { changes: [{ revision: 7 }], through: 9 }, 5, 1],
  ["is behind", { changes: [], through: 8 }, 5, 1],
  ["gives no answer", undefined, 5, 1],
] as const)("the feed skips only unchanged revisions: the node's replica %s", async ([, page, position, asked]) => {
  const { feed, backing, requests } = newStore();
  Object.assign(backing, { internals: { localChanges: () => page } });
  await feed.reach(5);
  feed.join(follower("a"));
  void feed.reach(9);
  expect([feed.position, requests()]).toEqual([position, asked]);
  feed.close();
});

test("a long list of changes counts once for the limit, and not again with each later revision", async () => {
  const { backing, feed, tell, tellAll } = newStore();
  await feed.reach(5);
  const { sent, read } = slowWatch({ backing, feed }, "a");
  await tellAll(6, new Array<string>(20_000).fill("a"));
  for (let revision = 7; revision < 70; revision++) await tell(revision, "a");
  await read();
  expect(sent).toEqual([6]);
  feed.close();
});

test("a client that does not read keeps no answers to others in memory, and streams still share what they send", async () => {
  const { backing, feed, tellAll } = newStore();
  await feed.reach(5);
  const { read, sent } = slowWatch({ backing, feed }, "a");
  const told: Events[] = [];
  const answerOf = (events: Events) => events.answer({ hasPuts: true, hasDeletes: true, previousFrom: 0 }, backing);
  const memoryOf = (events: Events) => new WeakRef(answerOf(events).buffer);
  const sentAtOnce: WeakRef<object>[] = [];
  feed.join({ ...follower("a"), take: (events) => (told.push(events), sentAtOnce.push(memoryOf(events))) });
  await tellAll(6, ["a"], Buffer.alloc(2 ** 20));
  expect([sentAtOnce.length, await countAlive(sentAtOnce)]).toEqual([1, 0]);
  expect(await countAlive(told.map(memoryOf))).toBe(0);
  const unsent = told.map((events) => answerOf(events).subarray(1000));
  expect(await countAlive(told.map(memoryOf))).toBe(1);
  expect(told.map(answerOf)[0]?.buffer === unsent[0]?.buffer).toBe(true);
  await read();
  expect(sent).toEqual([6]);
  feed.close();
});

test("changes that are pushed for a smaller range are ignored after a watch of other keys has joined", async () => {
  const { backing, feed } = newStore();
  const subscribe = vi.spyOn(backing.store, "changes");
  const first = follower("a");
  feed.join(first);
  const push = Reflect.get(subscribe.mock.calls[0]?.[0] ?? {}, Symbol.for("synod.changes.pushed"));
  const changes = [{ kind: "put", record: { key: first.key } }];
  push({ revision: 6, changes });
  feed.join(follower("x"));
  push({ revision: 8, changes });
  // Otherwise the new watch would miss a change in revision 7.
  expect([first.taken, feed.position]).toEqual([[6], 6]);
  feed.close();
});

test("a report that arrives just before a watch of other keys joins is requested again", async () => {
  const { feed, asked, tell } = newStore();
  await feed.reach(5);
  feed.join(follower("a"));
  const telling = tell(9, "a");
  feed.join(follower("x"));
  await telling;
  expect(asked.at(-1)).toBe(`"a" to "x\\u0000" from 6`);
  feed.close();
});

test("a wait for a revision ends when the last watch has left", async () => {
  const { feed, tell } = newStore();
  const last = follower("a");
  feed.join(last);
  const reaching = feed.reach(9);
  feed.leave(last);
  await tell(6);
  expect(feed.position).toBe(9);
  await reaching;
});

test("a late report does not move the feed back", async () => {
  const { feed, tell } = newStore();
  const last = follower("a");
  feed.join(last);
  feed.leave(last);
  await feed.reach(9);
  await tell(7, "a");
  expect(feed.position).toBe(9);
  feed.close();
});

test("a feed that skips compacted changes tells its watches what they have missed", async () => {
  const { backing, feed } = newStore();
  Object.assign(backing.store, { range: async () => ({ revision: 9 }) });
  vi.spyOn(backing.store, "changes").mockImplementationOnce(() => {
    throw new StoreError("compacted", 8);
  });
  await feed.reach(5);
  const missed = vi.fn<(from: number) => void>();
  feed.join({ ...follower("a"), missed });
  await feed.reach(9);
  expect(missed.mock.calls).toEqual([[6]]);
  feed.close();
});

/** A watch of the key "a" whose client is never busy. The feed is at revision 5. */
async function fastWatch(from: number) {
  const store = newStore();
  await store.feed.reach(5);
  const request = { key: Buffer.from("a"), range_end: Buffer.alloc(0), start_revision: from, filters: [] };
  const sent: unknown[] = [];
  const send = (_: unknown, revision: number): undefined => void sent.push(revision);
  const ends = { ...fastClient, ...newTurns(), send, sendPast: send, failed: (why: unknown) => sent.push(why) };
  const watcher = new Watcher(1, request as unknown as Request, from, store, ends);
  onTestFinished(() => (watcher.close(), store.feed.close()));
  watcher.start();
  await settled();
  const tell = async (revision: number, ...keys: readonly string[]): Promise<void> => {
    await store.tell(revision, ...keys);
    await steps.wait();
    await settled();
  };
  return { ...store, watcher, sent, tell };
}

test("a watch from a future revision gets neither events nor progress before it, as in etcd", async () => {
  const { watcher, sent, tell } = await fastWatch(8);
  await tell(7, "a");
  expect([sent, watcher.isCurrent]).toEqual([[], false]);
  await tell(8, "a");
  expect([sent, watcher.isCurrent]).toEqual([[8], true]);
});

test("a watch from a future revision keeps its start when the feed loses its place", async () => {
  const { watcher, sent, tell } = await fastWatch(8);
  // The first report ends the request of the feed, and the second one answers that of the watch.
  watcher.missed(6);
  await tell(5);
  await tell(6);
  for (const revision of [7, 8]) await tell(revision, "a");
  expect(sent).toEqual([8]);
});

test("a watch that has missed changes sends no later one and reports no progress before it has read them", async () => {
  const { feed, watcher, sent, tell } = await fastWatch(6);
  vi.spyOn(feed.pastReads, "acquire").mockReturnValue(new Promise(() => undefined));
  watcher.missed(6);
  await tell(7, "a");
  expect([sent, watcher.isCurrent]).toEqual([[], false]);
});

test("a watch that catches up asks for progress again if the feed has moved on meanwhile", async () => {
  const { feed, requests, tell } = await fastWatch(3);
  await feed.reach(9);
  await tell(5);
  expect(requests()).toBe(2);
});

test("a watch that is closed while its earlier changes arrive does not send them", async () => {
  const { watcher, sent, tell } = await fastWatch(3);
  const telling = tell(5, "a");
  watcher.close();
  await telling;
  expect(sent).toEqual([]);
});

test("other work runs while many revisions go to many watches", async () => {
  const { feed, tell } = newStore();
  const followers = Array.from({ length: 1000 }, () => follower("a"));
  for (const each of followers) feed.join(each);
  const taken = followers.at(-1)?.taken ?? [];
  const clock = vi.spyOn(performance, "now").mockImplementation(() => 15 * taken.length);
  onTestFinished(() => clock.mockRestore());
  const revisions = Array.from({ length: 20 }, (_, at) => 2 + at);
  await Promise.race(revisions.map((revision) => tell(revision, "a")));
  expect(taken.length).toBeLessThan(10);
  await expect.poll(() => taken).toEqual(revisions);
  feed.close();
});
