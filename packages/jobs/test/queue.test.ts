import { FinalError } from "@synod/machines/internal";
import { expect, test } from "vitest";
import { testCluster } from "@synod/client/testing";

test("a FinalError ends the retries", async () => {
  await using cluster = testCluster({ machines: [] });
  const queue = cluster.queue<string>("mails");
  await queue.add("nobody", { id: "a" });
  await using _ = queue.work(() => Promise.reject(new FinalError("no such address")), { onError: () => undefined });
  await cluster.advance(60_000);
  expect(await queue.job("a")).toMatchObject({ state: "dead", attempts: 1, error: "FinalError: no such address" });
});

test("jobs are found by their id, and listed by their state over several pages", async () => {
  await using cluster = testCluster({ machines: [] });
  const queue = cluster.queue<string>("mails");
  const large = "x".repeat(300_000);
  await queue.add("", { id: "done" });
  for (const id of ["a", "b", "c", "d"]) await queue.add(large, { id, key: "ada" });
  await queue.add("", { id: "later", delayMs: 1000 });
  const started = Promise.withResolvers<void>();
  const ended = Promise.withResolvers<void>();
  await using _ = queue.work(({ id }) => id === "done" || (started.resolve(), ended.promise), { concurrency: 5 });
  await started.promise;
  await cluster.advance(0);
  const states = ["active", "waiting", "delayed", "dead"] as const;
  const lists = await Promise.all(states.map((state) => Array.fromAsync(queue.list({ state }), ({ id }) => id)));
  const jobs = await Promise.all(["done", "b", "unknown"].map((id) => queue.job(id)));
  ended.resolve();
  expect(lists).toEqual([["a"], ["b", "c", "d"], ["later"], []]);
  expect(jobs).toMatchObject([{ state: "completed" }, { state: "waiting", key: "ada", data: large }, undefined]);
  await expect(queue.list({ state: "failed" as never }).next()).rejects.toThrow("state: expected waiting");
});
