import type { CallOptions } from "@synod/calls/internal";
import { messagesOf } from "@synod/protocol/internal/derecho";
import { setImmediate } from "node:timers/promises";
import { beforeEach, expect, test, vi } from "vitest";
import { MessageMemory } from "../src/messages/message-memory.ts";
import { crowded, mib, read, scripted, textOf } from "./scripted-member.ts";

const nothing = (): void => undefined;

// The first message has the number 1.
beforeEach(() => {
  const random = vi.spyOn(Math, "random").mockReturnValue(0);
  return () => random.mockRestore();
});

test("small messages are sent together in order, and a large one alone", async () => {
  const memory = new MessageMemory();
  const { publisher, sent } = scripted(memory);
  const held = publisher.sendAll(["a", "b", new Uint8Array(mib - 8), "c"]);
  expect(sent.map(({ value }) => read(memory, value)?.map(({ length }) => length))).toEqual([[1, 1], [mib - 8], [1]]);
  for (const { sequence } of sent) publisher.hears({ kind: "Published", sequence });
  await held;

  const carried = scripted();
  void carried.publisher.sendAll(["é", new Uint8Array([0x62])]);
  expect(messagesOf(carried.sent[0]?.value ?? new Uint8Array()).map(textOf)).toEqual(["é", "b"]);
});

test("any number of messages can be sent together", async () => {
  const memory = new MessageMemory();
  const { publisher, sent } = scripted(memory);
  let isHeld = false;
  const held = publisher
    .sendAll(Array.from({ length: 100 }, () => new Uint8Array(100 * 1024)))
    .then(() => (isHeld = true));
  for (let turn = 0; !isHeld; turn += 1) {
    await setImmediate();
    // An answer takes longer than a turn of the event loop.
    const next = turn % 3 === 0 ? sent[turn / 3] : undefined;
    if (next !== undefined) publisher.hears({ kind: "Published", sequence: next.sequence });
  }
  await held;
  expect(sent).toHaveLength(50);
});

test("cancelling one call does not affect the messages that are sent with it", async () => {
  const memory = new MessageMemory();
  const { publisher, sent, wait } = scripted(memory);
  const first = new AbortController();
  const second = new AbortController();
  const send = (message: string, { signal }: AbortController): Promise<void> => publisher.send([message], { signal });
  const cancelled = expect(send("a", first)).rejects.toThrow("cancelled");
  const held = send("b", second);
  await setImmediate();
  first.abort();
  await cancelled;
  expect(sent.map(({ value }) => read(memory, value))).toEqual([["a", "b"]]);
  publisher.hears({ kind: "Published", sequence: 1 });
  await held;

  publisher.disconnected();
  const unsent = expect(send("c", second)).rejects.toThrow("cancelled");
  await setImmediate();
  second.abort();
  await unsent;
  publisher.connected();
  wait(10);
  expect(sent).toHaveLength(1);
  expect(() => send("d", second)).toThrow("cancelled: the command was not sent");
});

test("a call that was cancelled before sending does not affect the others", async () => {
  const { publisher, sent } = scripted();
  const canceller = new AbortController();
  const cancelled = expect(publisher.send(["a"], { signal: canceller.signal })).rejects.toThrow("cancelled");
  canceller.abort();
  const held = publisher.send(["b"]);
  await setImmediate();
  expect(sent.map(({ value }) => messagesOf(value).map(textOf))).toEqual([["b"]]);
  publisher.hears({ kind: "Published", sequence: sent[0]?.sequence ?? 0 });
  await Promise.all([cancelled, held]);
});

test("when a member ends, messages that it had received fail at once, and the others wait for its return", async () => {
  const { publisher, sent, wait } = scripted(new MessageMemory());
  const send = (deadlineMs: number): Promise<void> => publisher.sendEach(1, 8, nothing, { deadlineMs });
  const given = send(Infinity);
  publisher.disconnected();
  await expect(given).rejects.toThrow("node 1 ended, or was cut off, before all held the messages");
  const late = expect(send(100)).rejects.toThrow(
    "node 1 is down, or cannot be reached, and nothing was sent within 100 ms; restart it",
  );
  const kept = send(Infinity);
  wait(100);
  await late;
  publisher.connected();
  wait(10);
  expect(sent.map(({ sequence }) => sequence)).toEqual([1, 3]);
  publisher.hears({ kind: "Published", sequence: 3 });
  await kept;
});

test.each([
  [{ kind: "NoQuorum", sequence: 1, reachable: 1, needed: 2 }, "no quorum: 1 of 2 needed"],
  [{ kind: "Overloaded", sequence: 1 }, "overloaded: node 1 has too much to send"],
  [{ kind: "Redirect", sequence: 1, leader: 0 }, "timeout: node 1 has not joined the others yet"],
] as const)("what is refused until the deadline fails with the reason: %o", async (refusal, message) => {
  const { publisher, wait } = scripted();
  const refused = expect(publisher.send(["a"], { deadlineMs: 100 })).rejects.toThrow(message);
  await setImmediate();
  publisher.hears(refusal);
  wait(100);
  await refused;
});

test("a deadline, a signal and the end of the client each end the wait for slow readers", async () => {
  const { memory, tick } = crowded();
  const { publisher, sent, wait } = scripted(memory);
  const controller = new AbortController();
  const send = (options?: CallOptions): Promise<void> => publisher.sendEach(1, 8, nothing, options);
  const late = expect(send({ deadlineMs: 10 })).rejects.toThrow("too far behind for 10 ms");
  const cancelled = expect(send({ signal: controller.signal })).rejects.toThrow("cancelled");
  const closed = expect(publisher.sendAll(["a"])).rejects.toThrow("closed");
  wait(10);
  tick();
  await late;
  controller.abort();
  tick();
  await cancelled;
  publisher.close();
  tick();
  await closed;
  expect(sent).toEqual([]);
});

test("the waiting bytes are limited, and calls made together wait for each other", async () => {
  const { publisher, sent } = scripted(new MessageMemory());
  let written = 0;
  const calls = Array.from({ length: 60 }, () => publisher.sendEach(4, mib - 8, () => (written += 1)));
  expect(written).toBeLessThan(200);
  const all = Promise.all(calls);
  for (let asked = 0; asked < calls.length; await setImmediate()) {
    for (; asked < sent.length; asked++) publisher.hears({ kind: "Published", sequence: asked + 1 });
  }
  await all;

  const message = new Uint8Array(mib - 8);
  for (let count = 0; count < 257; count++) void publisher.send([message]).catch(nothing);
  expect(() => publisher.send(["a"])).toThrow("overloaded: ");
  publisher.close();
});

test("refused messages are sent again before any later ones", async () => {
  const { publisher, sent, wait } = scripted(new MessageMemory());
  const send = () => publisher.sendEach(1, 8, () => undefined);
  const held = [send(), send()];
  publisher.hears({ kind: "Overloaded", sequence: 2 });
  wait(20);
  publisher.hears({ kind: "Overloaded", sequence: 1 });
  held.push(send());
  wait(40);
  expect(sent.map(({ sequence }) => sequence)).toEqual([1, 2]);
  wait(10);
  expect(sent.map(({ sequence }) => sequence)).toEqual([1, 2, 1, 2, 3]);
  for (const sequence of [1, 2, 3]) publisher.hears({ kind: "Published", sequence });
  await Promise.all(held);
});

test.each([5, new ArrayBuffer(8), undefined])("%o is no message", (given) => {
  const { publisher } = scripted();
  expect(() => publisher.send([given as never])).toThrow(TypeError);
});

test("a message whose memory was transferred does not affect the messages that are sent with it", async () => {
  const { publisher, sent } = scripted();
  const gone = new Uint8Array(mib / 2);
  const held = [publisher.sendAll([new Uint8Array(mib / 2), gone])];
  structuredClone(gone, { transfer: [gone.buffer] });
  const refused = expect(held[0]).rejects.toThrow("message: its memory was transferred");
  await setImmediate();
  publisher.hears({ kind: "Published", sequence: 1 });
  await refused;

  for (const message of ["a", gone, "b", new Uint8Array(0)]) {
    if (message === gone) expect(() => publisher.send([message])).toThrow(TypeError);
    else held.push(publisher.send([message]));
  }
  await setImmediate();
  expect(sent.slice(1).map(({ value }) => messagesOf(value).map(textOf))).toEqual([["a", "b", ""]]);
  publisher.hears({ kind: "Published", sequence: 2 });
  await Promise.all(held.slice(1));
});

test("a message that is too large, or a single message in place of a list, is refused with a remedy", async () => {
  const { publisher } = scripted();
  const tooLarge = "a message of 1048569 bytes is over the limit of 1048568 bytes";
  expect(() => publisher.send([new Uint8Array(mib - 7)])).toThrow(tooLarge);
  await expect(publisher.sendEach(1, mib - 7, nothing)).rejects.toThrow(tooLarge);
  await expect(publisher.sendAll("hello")).rejects.toThrow("write sendAll([message])");
});

test.each([undefined, 7.5, -4, NaN])("%o is not a valid size or count", async (given) => {
  const { publisher } = scripted();
  await expect(publisher.sendEach(1, given as number, () => undefined)).rejects.toThrow("sizeBytes: expected a whole");
  await expect(publisher.sendEach(given as number, 1, () => undefined)).rejects.toThrow("count: expected a whole");
});

test("a signal that fires between two messages ends the call, which does not claim that nothing was sent", async () => {
  const { publisher, sent } = scripted(new MessageMemory());
  const all = new AbortController();
  const each = new AbortController();
  function* messages(): Generator<Uint8Array> {
    yield new Uint8Array(mib - 8);
    all.abort();
    yield* [new Uint8Array(mib - 8), new Uint8Array(mib - 8)];
  }
  await expect(publisher.sendAll(messages(), { signal: all.signal })).rejects.toThrow("may still take effect");
  await setImmediate();
  expect(sent.length).toBeLessThanOrEqual(1);
  const sending = publisher.sendEach(3, mib - 8, () => each.abort(), { signal: each.signal });
  await expect(sending).rejects.toThrow("may still take effect");
});

test.each(["sendAll", "sendEach"] as const)(
  "after a batch of %s has failed, its later batches are not sent",
  async (call) => {
    const { publisher, sent, wait } = scripted(new MessageMemory());
    // With another call under way, the last batch has to wait.
    const other = publisher.sendEach(1, 8, nothing);
    const all =
      call === "sendAll"
        ? publisher.sendAll(Array.from({ length: 8 }, () => new Uint8Array(mib / 4)))
        : publisher.sendEach(32, mib / 4, nothing);
    await setImmediate();
    expect([sent.length, publisher.calls.size]).toEqual([8, 9]);
    publisher.disconnected();
    await expect(Promise.any([other, all])).rejects.toThrow();
    publisher.connected();
    wait(300);
    expect([sent.length, publisher.calls.size]).toEqual([8, 0]);
  },
);

test("a call that finds no room after it has sent a part does not say that it had no effect", async () => {
  const memory = new MessageMemory();
  const { publisher, sent, wait } = scripted(memory);
  const all = expect(publisher.sendEach(100, mib / 4, nothing)).rejects.toThrow(
    "a part of the call may have taken effect",
  );
  void publisher.sendEach(1, 8, nothing, { deadlineMs: Infinity });
  vi.spyOn(memory, "isFull", "get").mockReturnValue(true);
  for (const { sequence } of sent.slice(0, 8)) publisher.hears({ kind: "Published", sequence });
  await setImmediate();
  wait(10_000);
  await all;
});

test("an async function for sendEach gives a warning, because its later writes are not part of the message", async () => {
  using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  const { publisher } = scripted(new MessageMemory());
  await publisher.sendEach(0, 8, nothing);
  expect(warn).not.toHaveBeenCalled();
  // oxlint-disable-next-line typescript/no-misused-promises
  await publisher.sendEach(0, 8, async () => setImmediate());
  expect(warn.mock.calls).toEqual([[expect.stringContaining("the function is async"), "SynodWarning"]]);
});
