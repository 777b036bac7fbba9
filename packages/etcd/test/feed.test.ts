import { StoreError } from "@synod/client";
import type { KeyChange, RevisionChanges } from "@synod/store/internal";
import { Semaphore } from "async-mutex";
import { expect, onTestFinished, test, vi } from "vitest";
import { WatchResponse } from "../src/messages/watch.ts";
import { decode } from "../src/protobuf/decode.ts";
import { isWithin } from "../src/ranges.ts";
import { scheduler } from "../src/scheduler.ts";
import type { Store } from "../src/store.ts";
import type { Events } from "../src/watch/events.ts";
import { Feed } from "../src/watch/feed.ts";
import { Watcher, type WatcherEnds } from "../src/services/watcher.ts";
import { countAlive } from "./garbage.ts";

type Request = ConstructorParameters<typeof Watcher>[1];

const numbers = { createRevision: 2, modRevision: 2, version: 1, lease: 0n };

/** A store whose changes are those that the test tells. Each read waits for one revision. */
function newStore() {
  /** The reads of the feed, and those of single watches. */
  const followed: string[] = [];
  const asked: string[] = [];
  const log: { readonly revision: number; readonly changes: readonly KeyChange[] }[] = [];
  const waiting: (() => void)[] = [];
  const history: Store["history"] = async ({ key, end, from, previous, mayWait }, { signal, isLong } = {}) => {
    const notes = `${previous === true ? " with previous" : ""}${isLong || mayWait ? "" : " at once"}`;
    (isLong ? asked : followed).push(`${text(key)} to ${text(end ?? new Uint8Array())} from ${from.slot}${notes}`);
    for (;;) {
      if (signal?.aborted === true) throw new Error("cancelled");
      const { revision, changes = [] } = log.find((each) => each.revision >= from.slot) ?? {};
      if (revision !== undefined) {
        const within = changes.filter(({ record }) => isWithin({ key, end }, record.key));
        return {
          revision,
          next: { slot: revision + 1, index: 0 },
          changes: within.map((each) => ({ ...each, revision })),
        };
      }
      await new Promise<void>((wake) => (waiting.push(wake), signal?.addEventListener("abort", wake)));
    }
  };
  const store = { history } as Store;
  const context = { store, feed: new Feed(store), header: () => ({}) };
  // These tests count turns of the event loop, which must not depend on the machine's speed.
  const admits = vi.spyOn(scheduler, "admits").mockReturnValue(true);
  onTestFinished(() => admits.mockRestore());
  const tellAll = async (revision: number, keys: readonly string[], value = Buffer.alloc(0)): Promise<void> => {
    const changes = keys.map((key) => ({ kind: "put", record: { key: Buffer.from(key), value, ...numbers } }) as const);
    log.push({ revision, changes });
    for (const wake of waiting.splice(0)) wake();
    await settled();
  };
  const tell = (revision: number, ...keys: readonly string[]) => tellAll(revision, keys);
  return { followed, asked, context, feed: context.feed, admits, tellAll, tell };
}

/** Everything that needs no event of the system has happened. */
const settled = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));
const text = (bytes: Uint8Array): string => JSON.stringify(Buffer.from(bytes).toString());

const newTurns = () => ({ pastReads: new Semaphore(1), backlogSends: new Semaphore(1) });
const fastClient = { send: () => undefined, sendPast: () => undefined, room: async () => {}, hasRoom: () => true };

function follower(key: string, end?: string) {
  const taken: number[] = [];
  const take = ({ revision }: RevisionChanges): void => void taken.push(revision);
  return {
    key: Buffer.from(key),
    end: end === undefined ? undefined : Buffer.from(end),
    take,
    missed() {},
    failed() {},
    taken,
  };
}

test("the feed reads only the range that contains all watches", async () => {
  const { feed, followed, tell } = newStore();
  await feed.reach(5);
  expect([feed.position, followed]).toEqual([5, []]);
  const first = follower("b", "d");
  const inner = follower("c");
  const last = follower("x");
  feed.join(first);
  feed.join(inner);
  expect(followed).toEqual([`"b" to "d" from 6`]);
  await tell(7, "c");
  // This one is already under way. It lacks the change for the new watch, so it is read again.
  const telling = tell(8, "x", "b");
  feed.join(last);
  await telling;
  expect([first.taken, inner.taken, last.taken]).toEqual([[7, 8], [7], [8]]);
  feed.leave(last);
  feed.leave(inner);
  await tell(12);
  expect(followed.at(-1)).toBe(`"b" to "d" from 13`);
  feed.leave(first);
  await feed.reach(20);
  expect([feed.position, followed.at(-1)]).toEqual([20, `"b" to "d" from 13`]);
});

test("a revision that changed only other keys is reached by a read that does not wait", async () => {
  const { feed, tell, followed } = newStore();
  feed.join(follower("a"));
  let isReached = false;
  const reaching = feed.reach(3).then(() => (isReached = true));
  await tell(2);
  expect([isReached, followed.at(-1)]).toEqual([false, `"a" to "a\\u0000" from 3 at once`]);
  await tell(3);
  await reaching;
  feed.close();
});

test("previous values are read only while a watch wants them", async () => {
  const { feed, followed } = newStore();
  const arePreviousReadWith = async (joining: Parameters<Feed["join"]>[0]) => {
    feed.join(joining);
    await settled();
    return followed.at(-1)?.endsWith("with previous");
  };
  expect(await arePreviousReadWith(follower("a"))).toBe(false);
  expect(await arePreviousReadWith({ ...follower("a"), wantsPrevious: true })).toBe(true);
  expect(await arePreviousReadWith(follower("x"))).toBe(true);
  feed.close();
});

test.each([
  ["other keys", follower("a", "z")],
  ["previous values", { ...follower("b", "c"), wantsPrevious: true }],
])("after a watch of %s has left, they are no longer read, even if changes never pause", async (_, wide) => {
  const { feed, followed, tell } = newStore();
  const stays = follower("b", "c");
  feed.join(wide);
  feed.join(stays);
  feed.leave(wide);
  const revisions = Array.from({ length: 1005 }, (_, index) => index + 1);
  for (const revision of revisions) await tell(revision, "b");
  expect([followed.at(-1), stays.taken]).toEqual([`"b" to "c" from 1006`, revisions]);
  feed.close();
});

test("one revision with many changes is enough for the feed to narrow its range", async () => {
  const { feed, followed, tellAll } = newStore();
  const wide = follower("a", "z");
  feed.join(wide);
  feed.join(follower("b", "c"));
  feed.leave(wide);
  await tellAll(1, new Array<string>(1000).fill("x"));
  expect(followed.at(-1)).toBe(`"b" to "c" from 2`);
  feed.close();
});

test("a feed whose watches have all left reads no more, and forgets their range", async () => {
  const { feed, followed } = newStore();
  const short = [follower("a"), follower("z")];
  for (const each of short) feed.join(each);
  for (const each of short) feed.leave(each);
  await settled();
  feed.join(follower("b", "c"));
  expect(followed.slice(1)).toEqual([`"b" to "c" from 1`]);
  feed.close();
});

test("watches that come and go do not make the feed examine thousands of others each time", async () => {
  const { feed, followed, tell } = newStore();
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
  expect(followed.at(-1)).toBe(`"a" to "b" from 11`);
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
  };
  return { watcher, sent, makeRoom, read };
}

test("the watches of a stream send their backlogs one message at a time, and a new change overtakes none", async () => {
  const { context, feed, tell } = newStore();
  await feed.reach(5);
  const { sent, makeRoom, read } = slowWatch(context, "a", 2);
  await tell(6, "a");
  makeRoom();
  await tell(7, "a");
  await settled();
  expect(sent).toEqual([6]);
  for (let left = 3; left > 0; left--) await read();
  expect(sent).toEqual([6, 6, 7, 7]);
  feed.close();
});

test("a watch that has sent its backlog or was closed does not count as one that waits", async () => {
  const { context, feed, tell, tellAll } = newStore();
  await feed.reach(5);
  const done = slowWatch(context, "a");
  const closed = slowWatch(context, "a");
  slowWatch(context, "b");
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
  const { context, feed, asked } = newStore();
  await feed.reach(9);
  const { watcher, read } = slowWatch(context, "a", 2);
  await read();
  expect(asked).toHaveLength(1);
  watcher.close();
  await settled();
  expect(asked).toHaveLength(2);
  feed.close();
});

test("a watch keeps changes while its client is busy, sends them in order, and reports no progress meanwhile", async () => {
  const { context, feed, asked, tell } = newStore();
  await feed.reach(5);
  const { watcher, sent, read } = slowWatch(context, "a");
  await tell(6, "a");
  await tell(7, "a");
  await read();
  await tell(8, "a");
  expect([sent, watcher.isCurrent]).toEqual([[6], false]);
  await read();
  await read();
  expect([sent, watcher.isCurrent]).toEqual([[6, 7, 8], true]);
  expect(asked).toEqual([]);
  feed.close();
});

test("after 16 MiB, the watch that has waited longest reads from the store, from its first unsent change on", async () => {
  const { context, feed, asked, tellAll } = newStore();
  await feed.reach(5);
  const first = slowWatch(context, "a");
  const second = slowWatch(context, "b");
  await settled();
  const value = Buffer.alloc(5 * 1024 * 1024);
  await tellAll(40, ["a"], value);
  await tellAll(50, ["a"], value);
  await first.read();
  await tellAll(60, ["b"], value);
  await tellAll(70, ["b"], value);
  asked.length = 0;
  for (const { read } of [first, second, second]) await read();
  expect([first.sent, second.sent]).toEqual([
    [40, 70],
    [60, 70],
  ]);
  // Earlier revisions may be compacted.
  expect(asked[0]).toBe(`"a" to "" from 50`);
  feed.close();
});

test("the watches of a stream share one revision of any size, and none reads it again", async () => {
  const { context, feed, asked, tell, tellAll } = newStore();
  await feed.reach(5);
  const { sent, read } = slowWatch(context, "a", 2);
  await tellAll(6, new Array<string>(40_000).fill("a"), Buffer.alloc(500));
  await tell(7, "a");
  await tell(8, "a");
  for (let left = 4; left > 0; left--) await read();
  expect([sent, asked.length]).toEqual([[6, 6, 7, 7], 0]);
  feed.close();
});

test.each([
  ["the same range share their list of changes", () => "b", false],
  ["different ranges give up their lists at the limit", (index: number) => `b${index}`, true],
])("many watches of %s", async (_, endOf, readsAgain) => {
  const { context, feed, asked, tellAll } = newStore();
  await feed.reach(5);
  const watches = Array.from({ length: 120 }, (_, index) => slowWatch(context, "a", 1, endOf(index)));
  await settled();
  await tellAll(6, [...new Array<string>(10_000).fill("a"), ...watches.map((_, index) => `b${index}`)]);
  await watches[0]?.read();
  expect([watches[0]?.sent, asked.length > 0]).toEqual([[6], readsAgain]);
  feed.close();
});

test("the references of many watches to small changes count for the limit, too", async () => {
  const { context, feed, asked, tell } = newStore();
  await feed.reach(5);
  const { read } = slowWatch(context, "a", 1000);
  for (let revision = 6; revision < 140; revision++) await tell(revision, "a");
  await read();
  expect(asked[0]).toBe(`"a" to "" from 6`);
  feed.close();
});

test("a watch that has long had no change continues where the feed has lost its place, not at its last change", async () => {
  const { context, feed, asked, tell } = newStore();
  await feed.reach(5);
  const request = { key: Buffer.from("a"), range_end: Buffer.alloc(0), filters: [], prev_kv: false };
  const ends = { room: () => Promise.resolve(), ...newTurns() };
  const watcher = new Watcher(1, request as unknown as Request, 6, context, ends as unknown as WatcherEnds);
  watcher.start();
  await tell(60);
  watcher.missed(51);
  await settled();
  expect(asked.at(-1)).toBe(`"a" to "" from 51`);
  watcher.close();
  feed.close();
});

test("a watch that catches up sends a revision of any size in a message of its own", async () => {
  const { context, feed, tell, tellAll } = newStore();
  await feed.reach(9);
  const request = { key: Buffer.from("a"), range_end: Buffer.from("b"), filters: [], prev_kv: false };
  const sent: unknown[] = [];
  const sendPast = (events: Buffer): undefined => void sent.push(decode(WatchResponse, events).events.length);
  const ends = { ...fastClient, sendPast, failed: (why: unknown) => sent.push(why) };
  const watcher = new Watcher(1, request as unknown as Request, 6, context, { ...ends, ...newTurns() });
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
  const { context, feed, asked, tellAll } = newStore();
  await feed.reach(9);
  const { sent, read } = slowWatch(context, "a", 2);
  await read();
  await tellAll(6, ["a"], Buffer.alloc(2 * 1024 * 1024));
  await read();
  await tellAll(7, ["a"]);
  const starts = () => asked.filter((each) => each.endsWith("from 6")).length;
  expect([sent.length, starts()]).toEqual([1, 1]);
  await read();
  expect(starts()).toBe(2);
  feed.close();
});

test("a watch that has overtaken the feed reports no progress until the feed has reached it", async () => {
  const { feed, context, tell } = newStore();
  await feed.reach(5);
  const request = { key: Buffer.from("a"), range_end: Buffer.alloc(0), start_revision: 3, filters: [] };
  const ends = { ...newTurns(), ...fastClient, failed() {} };
  const watcher = new Watcher(1, request as unknown as Request, 3, context, ends);
  const { history } = context.store;
  const late = Promise.withResolvers<void>();
  context.store.history = async (...given) => (given[1]?.isLong || (await late.promise), history(...given));
  watcher.start();
  await tell(7, "a");
  expect([watcher.isAhead, watcher.isCurrent]).toEqual([true, false]);
  late.resolve();
  await settled();
  expect(watcher.isCurrent).toBe(true);
  feed.close();
});

test("a long list of changes counts once for the limit, and not again with each later revision", async () => {
  const { context, feed, tell, tellAll } = newStore();
  await feed.reach(5);
  const { sent, read } = slowWatch(context, "a");
  await tellAll(6, new Array<string>(20_000).fill("a"));
  for (let revision = 7; revision < 70; revision++) await tell(revision, "a");
  await read();
  expect(sent).toEqual([6]);
  feed.close();
});

test("a client that does not read keeps no answers to others in memory, and streams still share what they send", async () => {
  const { context, feed, tellAll } = newStore();
  await feed.reach(5);
  const { read, sent } = slowWatch(context, "a");
  const told: Events[] = [];
  const answerOf = (events: Events) => events.answer({ hasPuts: true, hasDeletes: true, previousFrom: 0 }, context);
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
  const { context, feed } = newStore();
  vi.spyOn(context.store, "history").mockRejectedValueOnce(new StoreError("compacted", 8));
  await feed.reach(5);
  const missed = vi.fn<(from: number) => void>();
  feed.join({ ...follower("a"), missed });
  await settled();
  expect([missed.mock.calls, feed.position]).toEqual([[[6]], 7]);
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
  const watcher = new Watcher(1, request as unknown as Request, from, store.context, ends);
  onTestFinished(() => (watcher.close(), store.feed.close()));
  watcher.start();
  await settled();
  const tell = async (revision: number, ...keys: readonly string[]): Promise<void> => {
    await store.tell(revision, ...keys);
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

test("a watch that is closed while its earlier changes arrive does not send them", async () => {
  const { watcher, sent, tell } = await fastWatch(3);
  const telling = tell(5, "a");
  watcher.close();
  await telling;
  expect(sent).toEqual([]);
});

test("other work runs while many revisions go to many watches", async () => {
  const { feed, tell, admits } = newStore();
  admits.mockRestore();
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
