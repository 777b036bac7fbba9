import { leavable } from "@synod/calls/internal";
import * as Effect from "effect/Effect";
import * as Fiber from "effect/Fiber";
import * as Stream from "effect/Stream";
import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { KeyValue, KeyValueClient } from "../src/index.ts";
import { takeBackup } from "../src/remote/backup.ts";
import { Questions } from "../src/remote/questions.ts";
import { countedSignal } from "./counted-signal.ts";
import { connectToOneNode } from "./one-node.ts";

test("a reader can leave a watch while nothing is written", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  await client.put("news/a", "1");
  for (const watch of [client.watch("news/"), client.watchBytes("news/")]) {
    await watch.next();
    const next = watch.next();
    expect(await watch.return()).toEqual({ done: true, value: undefined });
    expect(await next).toEqual({ done: true, value: undefined });
    expect(await watch.next()).toEqual({ done: true, value: undefined });
  }
  const stream = ReadableStream.from(client.watch("news/"));
  const reader = stream.getReader();
  await reader.read();
  await reader.cancel();
});

test("when the reader of an Effect stream stops, its watch ends, too", async () => {
  const { connection } = connectToOneNode();
  using client = new KeyValueClient(connection);
  await client.put("news/a", "1");
  const told: string[] = [];
  const watching = KeyValue.over(client)
    .watch("news/")
    .pipe(Stream.runForEach(({ key }) => Effect.sync(() => void told.push(key))));
  const fiber = Effect.runFork(watching);
  while (told.length === 0 || connection.session.outstanding === 0) await setImmediate();
  await Effect.runPromise(Fiber.interrupt(fiber));
  while (connection.session.outstanding > 0) await setImmediate();
});

test("a reader can leave while a page of keys or a part of a backup is on its way", async () => {
  const { connection, closeNode } = connectToOneNode();
  using client = new KeyValueClient(connection);
  closeNode();
  const questions = new Questions(() => true);
  const backup = leavable((signal) =>
    takeBackup({ may: "administer", nodes: [1], connect: () => connection, questions, signal }),
  );
  for (const each of [client.allKeys(), backup]) {
    const next = each.next();
    expect(await each.return(undefined)).toEqual({ done: true, value: undefined });
    expect(await next).toEqual({ done: true, value: undefined });
  }
});

test("a watch reports nothing after its signal, although further changes have arrived", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  await Promise.all(["a", "b", "c"].map((key) => client.put(key, "")));
  const watches: ((signal: AbortSignal) => AsyncIterable<unknown>)[] = [
    (signal) => client.watch("", { signal }),
    (signal) => client.changes({ prefix: "", from: 1, signal }),
  ];
  for (const watch of watches) {
    const over = new AbortController();
    const seen = [] as unknown[];
    for await (const change of watch(over.signal)) {
      seen.push(change);
      over.abort();
    }
    expect(seen).toHaveLength(1);
  }
});

test("the caller's signal ends an iteration, and has no listener afterwards", async () => {
  const { signal, listeners } = countedSignal();
  const numbers = leavable(async function* () {
    yield 1;
  }, signal);
  expect(listeners()).toBe(0);
  expect(await numbers.next()).toEqual({ done: false, value: 1 });
  expect(listeners()).toBe(1);
  await numbers.next();
  expect(listeners()).toBe(0);
  const given = new AbortController();
  const waiting = leavable(async function* (over) {
    await new Promise((resolve) => over.addEventListener("abort", resolve));
    yield String(over.reason);
  }, given.signal);
  const next = waiting.next();
  given.abort("enough");
  expect(await next).toEqual({ done: false, value: "enough" });
  await waiting.return(undefined);
});
