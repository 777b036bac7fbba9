/** A caller may change its bytes as soon as a call has returned, even if the call uses them later. */
import { expect, test } from "vitest";
import { KeyValueClient } from "../src/index.ts";
import { connectToOneNode } from "./one-node.ts";

const newClient = (): KeyValueClient => new KeyValueClient(connectToOneNode().connection);

/** Calls with the bytes of the texts, and then changes the first byte of each to `z`. */
function reusing<Result>(texts: readonly [string, string?], call: (one: Buffer, other: Buffer) => Result): Result {
  const one = Buffer.from(texts[0]);
  const other = Buffer.from(texts[1] ?? "");
  const result = call(one, other);
  one.write("z");
  other.write("z");
  return result;
}

test("deletePrefix keeps its prefix after the first page", async () => {
  using client = newClient();
  await Promise.all(Array.from({ length: 1001 }, (_, index) => client.put(`a${index}`, "")));
  await client.put("z", "");
  expect(await reusing(["a"], (prefix) => client.deletePrefix(prefix))).toBe(1001);
  expect((await client.keys()).keys).toEqual(["z"]);
});

test("writes that read first keep their key and value", async () => {
  using client = newClient();
  await using lock = await client.lock("lock");
  await reusing(["a", "1"], (key, value) => client.append(key, value, { lock }));
  expect(await client.get("a")).toBe("1");
  const first = "1".repeat(1_000_000);
  const second = "2".repeat(1_000_000);
  await client.put("b", first);
  expect(await reusing(["b", second], (key, value) => client.cas(key, first, value))).toBe(true);
  expect([(await client.get("b")) === second, await client.get("z")]).toEqual([true, undefined]);
});

test("a registered entry keeps its value", async () => {
  using client = newClient();
  const values = async () => (await client.entries("service/")).entries.map(({ value }) => value);
  await using entry = await reusing(["1"], (value) => client.register("service", value));
  expect(await values()).toEqual(["1"]);
  await reusing(["2"], (value) => entry.update(value));
  expect(await values()).toEqual(["2"]);
});

test("iterations keep their prefix", async () => {
  using client = newClient();
  await Promise.all(["z", "a"].map((key) => client.put(key, "")));
  await using keys = reusing(["a", "A"], (prefix, after) => client.allKeys(prefix, { after }));
  await using watch = reusing(["a"], (prefix) => client.watch(prefix));
  await using changes = reusing(["a"], (key) => client.changes({ key, from: 1 }))[Symbol.asyncIterator]();
  expect((await keys.next()).value).toBe("a");
  expect((await watch.next()).value).toMatchObject({ key: "a" });
  expect((await changes.next()).value).toMatchObject({ revision: 3 });
});
