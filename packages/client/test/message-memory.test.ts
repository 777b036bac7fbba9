import { expect, test } from "vitest";
import { addressOf, nodeOf } from "@synod/protocol";
import type { Delivered } from "@synod/protocol/internal/derecho";
import { setImmediate } from "node:timers/promises";
import { Following } from "../src/messages/following.ts";
import { MessageBatch } from "../src/messages/message-batch.ts";
import { MessageMemory, placeOf, type Parcel } from "../src/messages/message-memory.ts";
import { crowded, mib, read, scripted } from "./scripted-member.ts";

test("messages stay in memory until their room is needed, and longer while a reader follows", async () => {
  const memory = new MessageMemory(2);
  const { deliver } = scripted(memory);
  const first = await deliver();
  for (let count = 0; count < 20; count++) await deliver();
  expect(memory.find(first)).toBeUndefined();

  const follower = {};
  memory.follow(follower);
  const followed = [await deliver(), await deliver(), await deliver()];
  for (let count = 0; count < 30; count++) await deliver();
  expect(followed.map((value) => memory.find(value) === undefined)).toEqual([false, false, false]);
  memory.unfollow(follower);
  for (let count = 0; count < 50; count++) await deliver();
  expect(followed.map((value) => memory.find(value) === undefined)).toEqual([true, true, true]);
});

test("a slow reader misses no message, however many clients send large ones at once", async () => {
  const memory = new MessageMemory();
  const follower = {};
  memory.follow(follower);
  const senders = Array.from({ length: 16 }, () => scripted(memory));
  let sending = senders.length;
  const sent = senders.map(async ({ publisher }) => {
    await publisher.sendEach(60, mib - 8, () => undefined, { deadlineMs: 60_000 });
    sending -= 1;
  });
  const delivered: Uint8Array[] = [];
  while (sending > 0 || delivered.length > 0) {
    for (const { publisher, sent } of senders) {
      for (const { sequence, value } of sent.splice(0)) {
        delivered.push(value);
        publisher.hears({ kind: "Published", sequence });
      }
    }
    await setImmediate();
    const parcels = delivered.splice(0, 1).flatMap((value) => memory.find(value) ?? []);
    expect(parcels).toHaveLength(1);
    memory.look(follower, parcels)();
  }
  await Promise.all(sent);
});

test("messages that were given up and may still be delivered are not overwritten until a later one is delivered", async () => {
  const memory = new MessageMemory(0);
  const { publisher, sent, wait, deliver } = scripted(memory);
  const others = scripted(memory);
  const lost = publisher.sendAll(["é", new Uint8Array([0x62])], { deadlineMs: 100 });
  // The client now writes to another chunk.
  const next = publisher.sendEach(4, mib - 8, () => undefined, { deadlineMs: 100 });
  const value = sent[0]?.value ?? new Uint8Array();
  wait(100);
  await expect(lost).rejects.toThrow("100 ms");
  await expect(next).rejects.toThrow("100 ms");
  for (let count = 0; count < 20; count++) await others.deliver();
  expect(read(memory, value)).toEqual(["é", "b"]);

  for (let count = 0; count < 20; count++) await deliver();
  expect(read(memory, value)).toBeUndefined();
});

test("giving up a message does not free the memory of the messages beside it", async () => {
  const memory = new MessageMemory(0);
  const { publisher, wait, deliver } = scripted(memory);
  memory.follow({});
  const unread = await deliver(8);
  for (let count = 0; count < 3; count++) await deliver();
  const lost = publisher.sendEach(1, 8, () => undefined, { deadlineMs: 100 });
  wait(100);
  await expect(lost).rejects.toThrow("100 ms");
  for (let count = 0; count < 12; count++) await deliver();
  expect(memory.find(unread)).toBeDefined();
});

test("a writer that throws, and a client that has left, keep no memory", async () => {
  const memory = new MessageMemory(0);
  const { publisher, deliver } = scripted(memory);
  const others = scripted(memory);
  const value = await deliver(8);
  const failing = publisher.sendEach(1, 8, () => {
    throw new Error("no price");
  });
  await expect(failing).rejects.toThrow("no price");
  publisher.close();
  expect(() => publisher.send(["late"])).toThrow("closed");
  for (let count = 0; count < 5; count++) await others.deliver();
  expect(memory.find(value)).toBeUndefined();
});

test("senders stop waiting for a reader that makes no progress, until it continues", () => {
  const { memory, follower, parcels, tick } = crowded();
  const other = {};
  memory.follow(other);
  // After a pause of the process there is only one tick, however long the pause was.
  for (let count = 0; count < 20; count++) {
    expect(memory.isCrowded).toBe(true);
    void memory.progress();
    memory.look(other, parcels.slice(0, 1))();
    void memory.progress();
    tick();
  }
  expect(memory.isCrowded).toBe(false);

  memory.look(follower, parcels.slice(0, 1));
  expect(memory.isCrowded).toBe(true);
  memory.unfollow(follower);
  expect(memory.isCrowded).toBe(false);
});

test("a reader that begins again counts as having read nothing", async () => {
  const memory = new MessageMemory(0);
  const chunk = memory.take();
  chunk.values = 1;
  memory.close(chunk);
  const follower = {};
  memory.look(follower, [{ bytes: chunk.bytes, start: 0, end: 4, chunk }])();
  memory.unfollow(follower);
  memory.follow(follower, chunk.number);
  const { deliver } = scripted(memory);
  for (let count = 0; count < 12; count++) await deliver();
  expect(memory.find(placeOf(chunk, 0, 4))).toBeDefined();
});

test("a copied message stays unchanged when its memory is used again", async () => {
  const memory = new MessageMemory();
  const parcel = memory.find(await scripted(memory).deliver(8));
  if (parcel === undefined) throw new Error("nothing lies there");
  const batch = new MessageBatch([parcel], 2);
  const copies = Array.from(batch, (message) => message.slice());
  batch.forEach((bytes, start, end) => copies.push(bytes.slice(start, end)));
  parcel.bytes.fill(1);
  expect(copies).toEqual([new Uint8Array(8), new Uint8Array(8)]);
});

test("a reader that begins after overwritten messages has read the messages before them", async () => {
  const memory = new MessageMemory(0);
  const { publisher, context, deliver } = scripted(memory);
  const following = new Following({ context, node: 1, nodes: [1], memory });
  const before = await deliver(8);
  const batches = following.batches();
  const batch = batches.next();
  const gone = placeOf({ ...memory.take(), number: 1000 }, 0, 4);
  const values = [before, gone, await deliver(8)].map((value) => ({ value }));
  following.hears(
    { kind: "Delivered", asked: 1, from: 1, next: 4, values, view: 0, members: [] },
    addressOf("learner", 1),
  );
  expect([...((await batch).value ?? [])]).toHaveLength(1);
  const end = batches.next();
  publisher.close();
  memory.closeUnfinished();
  for (let count = 0; count < 5; count++) await scripted(memory).deliver();
  expect(memory.find(before)).toBeUndefined();
  following.stop();
  await end;
});

/** A reader, with members and time that the test controls. */
function followed(memory: MessageMemory, carries = false) {
  const { context, deliver } = scripted(memory, carries);
  const asked: number[] = [];
  const beats = new Set<() => void>();
  const following = new Following({
    context: {
      ...context,
      send: (to) => void asked.push(nodeOf(to)),
      every: (_milliseconds, run) => {
        beats.add(run);
        return () => void beats.delete(run);
      },
    },
    node: 1,
    nodes: [1, 2, 3],
    memory,
  });
  /** The member answers as soon as it is asked. */
  const tells = async (
    node: number,
    told: Omit<Delivered, "kind" | "view" | "members"> & Partial<Delivered>,
  ): Promise<void> => {
    await expect.poll(() => asked.at(-1)).toBe(node);
    following.hears({ view: 0, members: [], ...told, kind: "Delivered" }, addressOf("learner", node));
  };
  const tick = (): void => {
    for (const beat of beats) beat();
  };
  return { following, deliver, asked, beats, tells, tick };
}

test("messages that the member lacks are requested from the others, without waiting for silent ones", async () => {
  const { following, deliver, asked, tells, tick } = followed(new MessageMemory());
  const first = { value: await deliver(8) };
  const later = { value: await deliver(8) };
  const batch = following.batches().next();
  await tells(1, { asked: 1, from: 5, next: 6, values: [later] });
  await expect.poll(() => asked.at(-1)).toBe(2);
  for (let count = 0; count < 4; count++) tick();
  await tells(3, { asked: 1, from: 1, next: 6, values: [first, later] });
  expect([...((await batch).value ?? [])]).toHaveLength(2);
  following.stop();
});

test("if messages pass through the members, senders wait for a reader that has received fewer of them", async () => {
  const memory = new MessageMemory();
  const { following, deliver, tells } = followed(memory, true);
  const batch = following.batches().next();
  const values = [{ value: await deliver() }];
  for (let count = 0; count < 8; count++) await deliver();
  expect(memory.isCrowded).toBe(true);
  await tells(1, { asked: 1, from: 1, next: 2, values });
  expect(memory.isCrowded).toBe(false);
  expect([...((await batch).value ?? [])]).toHaveLength(1);
  following.stop();
});

test("senders do not wait for a reader that begins after all earlier messages", async () => {
  const memory = new MessageMemory();
  const { following, deliver } = followed(memory, true);
  for (let count = 0; count < 40; count++) await deliver();
  const batch = following.batches({ from: 41 }).next();
  expect(memory.isCrowded).toBe(false);
  following.stop();
  await batch;
});

test("a cancelled reader can begin again at once, even if nothing arrives", async () => {
  const { following, deliver, tells, beats } = followed(new MessageMemory());
  const canceller = new AbortController();
  const ended = following.batches({ signal: canceller.signal }).next();
  canceller.abort();
  const batch = following.batches().next();
  expect(await ended).toMatchObject({ done: true });
  expect(beats.size).toBe(1);
  await tells(1, { asked: 1, from: 1, next: 2, values: [{ value: await deliver(8) }] });
  expect([...((await batch).value ?? [])]).toHaveLength(1);
  following.stop();
});

test("a cancelled reader can begin again at once, even while other nodes are asked", async () => {
  const { following, deliver, tells } = followed(new MessageMemory());
  const canceller = new AbortController();
  const ended = following.batches({ signal: canceller.signal }).next();
  // The member received the first messages only as part of a state.
  await tells(1, { asked: 1, from: 5, next: 6, values: [{ value: await deliver(8) }] });
  await tells(2, { asked: 2, from: 2, next: 2, values: [] });
  canceller.abort();
  const batch = following.batches({ from: 9 }).next();
  expect(await ended).toMatchObject({ done: true });
  await tells(1, { asked: 9, from: 9, next: 10, values: [{ value: await deliver(8) }] });
  expect([...((await batch).value ?? [])]).toHaveLength(1);
  following.stop();
});

test("a reader with `through` ends after that slot, even if it contains no message", async () => {
  const { following, deliver, tells } = followed(new MessageMemory());
  const batches = following.batches({ through: 3 });
  const batch = batches.next();
  await tells(1, { asked: 1, from: 1, next: 3, values: [{ value: await deliver(8) }] });
  expect([...((await batch).value ?? [])]).toHaveLength(1);
  const end = batches.next();
  await tells(1, { asked: 3, from: 3, next: 4, values: [] });
  expect(await end).toMatchObject({ done: true });
});

test("a reader that missed some messages still gets the later ones of the same answer", async () => {
  const memory = new MessageMemory();
  const { following, deliver, tells } = followed(memory);
  const gone = placeOf({ ...memory.take(), number: 1000 }, 0, 4);
  const missed = expect(following.batches({ from: 3 }).next()).rejects.toThrow("from the oldest message");
  await tells(1, { asked: 3, from: 3, next: 5, values: [{ value: gone }, { value: await deliver(8) }] });
  await missed;
});

test("a request without an answer is repeated after some seconds, and at once when a new path is open", async () => {
  const { following, asked, tick } = followed(new MessageMemory());
  const batch = following.batches().next();
  for (let count = 0; count < 3; count++) tick();
  expect(asked).toEqual([1]);
  tick();
  following.connected();
  expect(asked).toEqual([1, 1, 1]);
  following.stop();
  await batch;
});

test("a reader that has begun waits some seconds for a node that is down, and then learns its number", async () => {
  const { following, deliver, tells, tick } = followed(new MessageMemory());
  const batches = following.batches();
  const first = batches.next();
  await tells(1, { asked: 1, from: 1, next: 2, values: [{ value: await deliver(8) }] });
  await first;
  await tells(1, { asked: 2, from: 5, next: 6, values: [] });
  await tells(2, { asked: 2, from: 5, next: 6, values: [] });
  const missed = expect(batches.next()).rejects.toMatchObject({ silent: [3], next: 5 });
  for (let count = 0; count < 20; count++) {
    await setImmediate();
    tick();
  }
  await missed;
});

test("a reader can continue at the end of a batch, and each batch names its view", async () => {
  const { following, deliver, tells } = followed(new MessageMemory());
  const batch = following.batches({ from: 7 }).next();
  const members = [{ node: 2, life: 0 }];
  await tells(1, { asked: 7, from: 7, next: 9, values: [{ value: await deliver(8) }], view: 4, members });
  expect((await batch).value).toMatchObject({ next: 9, view: { number: 4, members: [2] } });
  following.stop();
  await expect(following.batches({ from: 0 }).next()).rejects.toThrow("from: expected the next of a batch, got 0");
});

test("a closed client requests nothing more, even if its reader has not continued", async () => {
  const { following, deliver, beats, tells } = followed(new MessageMemory());
  const first = following.batches().next();
  await tells(1, { asked: 1, from: 1, next: 2, values: [{ value: await deliver(8) }] });
  await first;
  expect(beats.size).toBe(1);
  following.stop();
  expect(beats.size).toBe(0);
});

test("the object for a message is created only when the message is read", async () => {
  const memory = new MessageMemory();
  const parcel = memory.find(await scripted(memory).deliver(8));
  if (parcel === undefined) throw new Error("nothing lies there");
  const later: Parcel = {
    ...parcel,
    get bytes(): Uint8Array {
      throw new Error("looked ahead");
    },
  };
  const [first] = new MessageBatch([parcel, later], 3);
  expect(first).toHaveLength(8);
});

test("many clients that each send a little, one after the other, overwrite no message", async () => {
  const memory = new MessageMemory();
  const places: Uint8Array[] = [];
  for (let sizeBytes = 1; sizeBytes <= 100; sizeBytes++) {
    const { publisher, deliver } = scripted(memory);
    places.push(await deliver(sizeBytes));
    publisher.close();
  }
  expect(places.map((place) => read(memory, place)?.[0]?.length)).toEqual(places.map((_, index) => index + 1));
});

test("a busy reader asks again after an answer without messages, and may still begin with the oldest", async () => {
  const { following, deliver, asked, tells } = followed(new MessageMemory());
  const values = [{ value: await deliver(8) }];
  const batches = following.batches();
  const first = batches.next();
  await tells(1, { asked: 1, from: 1, next: 5, values: [] });
  await expect.poll(() => asked.length).toBe(2);
  for (const node of [1, 2, 3]) await tells(node, { asked: 5, from: 9, next: 10, values });
  expect([...((await first).value ?? [])]).toHaveLength(1);
  const before = asked.length;
  await tells(1, { asked: 10, from: 10, next: 20, values: [] });
  await expect.poll(() => asked.length).toBe(before + 1);
  following.stop();
});

test("senders do not wait for a reader to read the messages of closed clients before its beginning", async () => {
  const memory = new MessageMemory();
  const clients = Array.from({ length: 12 }, () => scripted(memory));
  for (const { deliver } of clients) await deliver(8);
  for (const { publisher } of clients) publisher.close();
  const { following, deliver } = followed(memory);
  const batch = following.batches({ from: 13 }).next();
  for (let count = 0; count < 80; count++)
    memory.look(following, [memory.find(await deliver()) ?? expect.unreachable()])();
  expect(memory.isCrowded).toBe(false);
  following.stop();
  await batch;
});

test("a message that its member had when the sender closed is kept for the readers", async () => {
  const memory = new MessageMemory(0);
  const { publisher, sent } = scripted(memory);
  memory.follow({});
  const sending = publisher.sendEach(1, 8, () => undefined);
  publisher.close();
  publisher.calls.close();
  await expect(sending).rejects.toThrow("closed");
  memory.closeUnfinished();
  memory.take();
  expect(read(memory, sent[0]?.value ?? new Uint8Array())).toHaveLength(1);
});
