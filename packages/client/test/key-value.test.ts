/**
 * Tests the valid forms of keys and values, and the forms in which they are returned.
 */
import { CommandRefused, UnreadableReply } from "@synod/calls/internal";
import { expect, test, vi } from "vitest";
import { KeyValueClient } from "../src/index.ts";
import { connectToOneNode } from "./one-node.ts";

/** All bytes, most of which are not valid UTF-8. */
const everyByte = Uint8Array.from({ length: 256 }, (_, byte) => byte);

test("bytes are returned unchanged, in an array of their own", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  await client.put("bytes", everyByte);
  await client.put("buffer", Buffer.from(everyByte).subarray(100, 200));
  expect(await client.getBytes("bytes")).toEqual(everyByte);
  expect(await client.getBytes("buffer")).toEqual(everyByte.slice(100, 200));
  expect(await client.getBytes("none")).toBeUndefined();
});

test("reading bytes that are not text as text fails", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  await client.put("bytes", everyByte);
  const failure = new UnreadableReply({
    message: "the stored bytes are not text in UTF-8: read them with getBytes",
    cause: expect.anything(),
  });
  await expect(client.get("bytes")).rejects.toEqual(failure);
});

test("a text and its UTF-8 bytes are equal, as key, as value and as the expected value of cas", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  await client.put(Buffer.from("Straße"), "\ufeffgrün");
  expect(await client.getBytes("Straße")).toEqual(new Uint8Array(Buffer.from("\ufeffgrün")));
  expect(await client.append("Straße", Uint8Array.of(0xe2, 0x82))).toBe(10);
  expect(await client.append("Straße", Uint8Array.of(0xac))).toBe(11);
  expect(await client.get("Straße")).toBe("\ufeffgrün€");
  expect(await client.cas("Straße", Buffer.from("\ufeffgrün€"), everyByte)).toBe(true);
  expect(await client.cas("Straße", everyByte, "")).toBe(true);
  expect(await client.delete(new Uint8Array(Buffer.from("Straße")))).toBe(true);
});

test("half a surrogate pair is refused everywhere, because two different ones would become the same key", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  const cut = "🗝".slice(0, 1);
  for (const [field, call] of [
    ["key", () => client.put(`a${cut}`, "v")],
    ["value", () => client.put("k", `v${cut}`)],
    ["key", () => client.get(`a${cut}`)],
    ["key", () => client.getBytes(`a${cut}`)],
    ["key", () => client.append(`a${cut}`, "v")],
    ["value", () => client.append("k", `v${cut}`)],
    ["key", () => client.delete(`a${cut}`)],
    ["expected value", () => client.cas("k", `v${cut}`, "v")],
    ["value", () => client.cas("k", undefined, `v${cut}`)],
  ] as const) {
    const failure = await call().catch((each: unknown) => each);
    expect(failure).toBeInstanceOf(CommandRefused);
    expect(failure).toMatchObject({
      message: `${field}: expected well-formed text, got half a surrogate pair at index 1, as a cut within a character leaves it`,
      outcome: "refused",
    });
  }
  expect(await client.get("k")).toBeUndefined();
});

test.each<[given: unknown, name: string]>([
  [5, "the number 5"],
  [true, "the boolean true"],
  [10n, "the bigint 10"],
  [undefined, "undefined"],
  [null, "null"],
  [{ a: 1 }, "Object"],
  [["a"], "Array"],
  [new ArrayBuffer(8), "ArrayBuffer"],
  [new Uint16Array(8), "Uint16Array"],
])("what is neither text nor bytes is refused by its name: %s", async (given, name) => {
  using client = new KeyValueClient(connectToOneNode().connection);
  // Programs without type checks may do this.
  const untyped = given as string;
  const failure = (field: string) => new TypeError(`${field}: expected a string or a Uint8Array, got ${name}`);
  await expect(client.put("n", untyped)).rejects.toEqual(failure("value"));
  await expect(client.put(untyped, "v")).rejects.toEqual(failure("key"));
  await expect(client.get(untyped)).rejects.toEqual(failure("key"));
  await expect(client.append("n", untyped)).rejects.toEqual(failure("value"));
  if (given !== undefined) await expect(client.cas("n", untyped, "v")).rejects.toEqual(failure("expected value"));
  expect(await client.get("n")).toBeUndefined();
});

test("keys with a prefix are listed page by page or all together, and counted", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  const users = ["user/1", "user/10", "user/2", "user/é", "user/\uffee", "user/🗝"];
  await Promise.all([...users.toReversed(), "other", "user"].map((key) => client.put(key, "")));
  expect(await client.keys("user/")).toEqual({ keys: users, next: undefined });
  const first = await client.keys("user/", { limit: 4 });
  expect(first).toEqual({ keys: users.slice(0, 4), next: "user/é" });
  expect(await client.keys("user/", { after: first.next })).toEqual({ keys: users.slice(4), next: undefined });
  const all: string[] = [];
  for await (const key of client.allKeys("", { limit: 3 })) all.push(key);
  expect(all).toEqual(["other", "user", ...users]);
  expect([await client.count(), await client.count("user/1"), await client.count("none")]).toEqual([8, 2, 0]);
});

test("a cas works with two values that do not fit into one request", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  const one = new Uint8Array(900_000).fill(1);
  const other = new Uint8Array(900_000).fill(2);
  await client.put("k", one);
  expect(await client.cas("k", other, other)).toBe(false);
  expect(await client.cas("k", one, other)).toBe(true);
  expect((await client.getBytes("k"))?.at(-1)).toBe(2);
});

test("all keys with a prefix are deleted, also more than a page and keys that are not text", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  const keys = Array.from({ length: 1500 }, (_, number) => `user/${number}`);
  await Promise.all(
    [...keys, "user", "users", Uint8Array.of(...Buffer.from("user/"), 0xff)].map((key) => client.put(key, "")),
  );
  expect(await client.deletePrefix("user/")).toBe(1501);
  expect(await client.keys()).toEqual({ keys: ["user", "users"], next: undefined });
  expect(await client.deletePrefix("user/")).toBe(0);
});

test("a call with several steps says that it had no effect only if none of its writes was sent", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  await Promise.all(["a", "b"].map((key) => client.put(key, "")));
  /** A signal that aborts as soon as the next call of this method has begun. */
  const abortedAfter = (method: "delete" | "transact"): AbortSignal => {
    const ending = new AbortController();
    const spy = vi.spyOn(client, method).mockImplementation((...given: unknown[]) => {
      spy.mockRestore();
      return Reflect.apply(client[method], client, given).finally(() => ending.abort());
    });
    return ending.signal;
  };
  const before = { _tag: "Cancelled", mayTakeEffect: false };
  const during = { ...before, mayTakeEffect: true };
  const aborted = { signal: AbortSignal.abort() };
  await expect(client.deletePrefix("", aborted)).rejects.toMatchObject(before);
  await expect(client.barrier("start", { size: 2, ...aborted })).rejects.toMatchObject(before);
  await Promise.all(Array.from({ length: 1500 }, (_, number) => client.put(`user/${number}`, "")));
  await expect(client.deletePrefix("user/", { signal: abortedAfter("delete") })).rejects.toMatchObject(during);
  await expect(client.barrier("start", { size: 2, signal: abortedAfter("transact") })).rejects.toMatchObject(during);
});

test("keys that are not text are listed only as bytes", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  await client.put(Uint8Array.of(0xff), "");
  expect(await client.keysBytes()).toEqual({ keys: [Uint8Array.of(0xff)], next: undefined });
  await expect(client.keys()).rejects.toThrow("read them with keysBytes");
  await expect(client.keys("", { limit: 0 })).rejects.toThrow("limit: expected an integer from 1, got 0");
  await expect(client.keys("\ud800")).rejects.toBeInstanceOf(CommandRefused);
});
