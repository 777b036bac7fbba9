/** Lists and watches give the texts and bytes that were stored. */
import { expect, test } from "vitest";
import { KeyValueClient } from "../src/index.ts";
import { connectToOneNode } from "./one-node.ts";

const newClient = (): KeyValueClient => new KeyValueClient(connectToOneNode().connection);

test("texts of any length keep their characters and their byte order mark", async () => {
  using client = newClient();
  const texts = ["a", "é", "\uFEFF", "😀"].flatMap((first) =>
    Array.from({ length: 70 }, (_, length) => first + "x".repeat(length)),
  );
  await Promise.all(texts.map((text) => client.put(text, text)));
  expect(await client.keys()).toEqual({ keys: texts });
  expect(await client.entries()).toEqual({ entries: texts.map((text) => ({ key: text, value: text })) });
  const all: string[] = [];
  for await (const key of client.allKeys("", { limit: 100 })) all.push(key);
  expect(all).toEqual(texts);
  await using watch = client.watch();
  for (const text of texts) expect((await watch.next()).value).toMatchObject({ key: text, value: text });
});

test("bytes that are not text fail only their own call", async () => {
  using client = newClient();
  await client.put("a", Uint8Array.of(0xe9));
  const unreadable = (method: string) => ({
    reason: { _tag: "UnreadableReply", message: expect.stringContaining(method) },
  });
  expect(await Promise.allSettled([client.entries(), client.keys(), client.watch().next()])).toMatchObject([
    unreadable("entriesBytes"),
    { value: { keys: ["a"] } },
    unreadable("watchBytes"),
  ]);
});

test("listed bytes have their own memory", async () => {
  using client = newClient();
  await client.put("ab", "cde");
  const [{ keys }, { entries }] = await Promise.all([client.keysBytes(), client.entriesBytes()]);
  expect([keys[0], entries[0]?.key, entries[0]?.value].map((bytes) => bytes?.buffer.byteLength)).toEqual([2, 2, 3]);
});

test.for(["before", "just after"])("a watch that is aborted %s next() gives no further change", async (when) => {
  using client = newClient();
  for (const key of ["a", "b"]) await client.put(key, "");
  const over = new AbortController();
  const options = { from: 2, signal: over.signal };
  const changes = client.changes({ prefix: "", ...options })[Symbol.asyncIterator]();
  const watches = [client.watch("", options), client.watchBytes("", options), changes];
  for (const watch of watches) expect((await watch.next()).value).toMatchObject({ revision: 2 });
  if (when === "before") over.abort();
  const results = watches.map((watch) => watch.next());
  over.abort();
  for (const result of results) expect(await result).toEqual({ done: true, value: undefined });
});
