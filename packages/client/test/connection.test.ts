import { Closed, Timeout, rareTickMs } from "@synod/calls/internal";
import { encodePut } from "@synod/store";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterEach, expect, test, vi } from "vitest";
import { KeyValueClient } from "../src/index.ts";
import { countedTime, pass } from "./client-time.ts";
import { connectToOneNode } from "./one-node.ts";

afterEach(() => void vi.useRealTimers());

test("all operations of the key-value store work through a message port", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  expect(await client.get("ключ")).toBeUndefined();
  await client.put("ключ", "значение");
  expect(await client.get("ключ")).toBe("значение");
  expect(await client.append("ключ", "!")).toBe(17);
  expect(await client.cas("ключ", "другое", "x")).toBe(false);
  expect(await client.cas("ключ", "значение!", "x")).toBe(true);
  expect(await client.cas("new", undefined, "y")).toBe(true);
  expect(await client.delete("ключ")).toBe(true);
  expect(await client.delete("ключ")).toBe(false);
});

test("without waiting calls there is no timer", async () => {
  const { time, timers } = countedTime();
  using client = new KeyValueClient(connectToOneNode(time).connection);
  expect(timers()).toBe(0);
  await client.put("a", "1");
  expect(timers()).toBe(1);
  pass(rareTickMs);
  expect(timers()).toBe(0);
  await expect(client.put("k".repeat(2_000_000), "v")).rejects.toThrow("keyBytes");
  expect(timers()).toBe(0);
  const unanswered = client.put("b", "2");
  client.close();
  await expect(unanswered).rejects.toBeInstanceOf(Closed);
  // Waits until the cluster has ended the session.
  await expect.poll(timers).toBe(0);
});

test("clients get answers and respect deadlines while a program uses fake timers", async () => {
  vi.useFakeTimers();
  const { connection, closeNode } = connectToOneNode();
  using client = new KeyValueClient(connection);
  await client.put("a", "1");
  expect(await client.get("a")).toBe("1");
  closeNode();
  await expect(client.put("a", "2", { deadlineMs: 30 })).rejects.toBeInstanceOf(Timeout);
});

test("a call without an answer ends at its deadline", async () => {
  const { connection, closeNode } = connectToOneNode();
  closeNode();
  using client = new KeyValueClient(connection);
  await expect(client.put("a", "1", { deadlineMs: 30 })).rejects.toBeInstanceOf(Timeout);
});

test("if the encoding of a command calls its own client, only that call is refused", async () => {
  const { connection } = connectToOneNode();
  using client = new KeyValueClient(connection);
  const before = client.put("a", "1");
  let within: Promise<void> | undefined;
  const around = connection.session.command(
    (command) => {
      within = client.put("b", "2");
      encodePut(command, "c", "3");
    },
    () => undefined,
  );
  await expect(within).rejects.toThrow("cannot call its own client");
  await Promise.all([before, around]);
  expect(await Promise.all(["a", "b", "c"].map((key) => client.get(key)))).toEqual(["1", undefined, "3"]);
});

test("a client can be closed twice", () => {
  const client = new KeyValueClient(connectToOneNode().connection);
  client.close();
  expect(() => client.close()).not.toThrow();
});

test("a process ends by itself once its client is closed", async () => {
  const script = join(import.meta.dirname, "exits.ts");
  const { stdout } = await promisify(execFile)(process.execPath, ["--conditions=@synod/source", script], {
    timeout: 60_000,
  });
  expect(stdout).toContain("the client is closed");
});
