import { ChangesMissed, KeyValue, WrongService, type Change } from "@synod/client";
import * as Effect from "effect/Effect";
import * as Stream from "effect/Stream";
import { expect, test } from "vitest";
import { Cluster } from "../src/index.ts";
import { patient } from "./load.ts";

/** The next changes of the awaited keys. Earlier changes may be reported again. */
async function next(changes: AsyncIterator<Change>, key: string, value: string | undefined): Promise<number> {
  for (;;) {
    const { value: change, done } = await changes.next();
    if (done === true) throw new Error("the watch has ended");
    if (change.key === key && change.value === value) return change.revision;
  }
}

test("a watch continues while nodes fail, and a later one can begin where it ended", async () => {
  await using cluster = await Cluster.start({ nodes: 3, placement: "node" });
  const writer = cluster.client();
  const reader = cluster.client();
  await writer.put("config/a", "1", patient);
  await writer.put("other", "1", patient);
  const changes = reader.watch("config/");
  expect(await changes.next()).toMatchObject({ value: { key: "config/a", value: "1" } });
  const from = await writer.revision(patient);
  for (const node of [1, 2, 3]) {
    await cluster.kill(node);
    await writer.put("config/node", String(node), patient);
    await next(changes, "config/node", String(node));
    await cluster.restart(node);
  }
  await writer.delete("config/a", patient);
  const revision = await next(changes, "config/a", undefined);
  const later = reader.watch("config/", { from });
  expect(await next(later, "config/a", undefined)).toBe(revision);
  reader.close();
  expect(await changes.next()).toMatchObject({ done: true });
});

test("after a long absence, a watch reads all keys again, or reports that it missed changes", async () => {
  await using cluster = await Cluster.start({ nodes: 1, placement: "node" });
  const client = cluster.client();
  await client.put("a/gone", "1", patient);
  await client.put("a/kept", "1", patient);
  const changes = client.watch("a/");
  await next(changes, "a/kept", "1");
  await client.delete("a/gone", patient);
  await client.retain({ changes: 1, sizeBytes: 1 }, patient);
  const large = "v".repeat(1_500_000);
  for (let count = 0; count < 60; count++) await client.put("b", large, patient);
  await next(changes, "a/gone", undefined);
  await expect(client.watch("a/", { from: 1 }).next()).rejects.toThrow(ChangesMissed);
  const first = KeyValue.over(client).watch("a/").pipe(Stream.take(1), Stream.runCollect);
  expect(await Effect.runPromise(first)).toMatchObject([{ key: "a/kept", value: "1" }]);
});

test.each(["byzantine", "derecho"] as const)("replicas of %s report changes, too", async (protocol) => {
  await using cluster = await Cluster.start({ nodes: protocol === "derecho" ? 3 : 4, placement: "node", protocol });
  const client = cluster.client();
  await client.put("a", "1", patient);
  const changes = client.watch();
  await next(changes, "a", "1");
  await client.put("a", "2", patient);
  await next(changes, "a", "2");
});

test("a protocol without revisions has no watches", async () => {
  await using cluster = await Cluster.start({ nodes: 3, placement: "node", protocol: "generalized" });
  const client = cluster.client();
  expect(() => client.watchBytes()).toThrow(WrongService);
  await client.put("a", "1", patient);
  expect(await client.entries("", patient)).toEqual({ entries: [{ key: "a", value: "1" }], next: undefined });
});
