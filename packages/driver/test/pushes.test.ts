/** Clients in a replica's thread may query it after each slot, but only while its state can be trusted. */
import { configurationOf, firstMemberships, Learner } from "@synod/protocol/internal/multi";
import { encodeCheck, Replica } from "@synod/replica/internal";
import { MemorySnapshots, newMemorySnapshotArea } from "@synod/storage";
import { encodeGet, newStore } from "@synod/store/internal";
import { ByteWriter } from "@synod/wire";
import { expect, test, vi } from "vitest";
import { Replication } from "../src/replication.ts";

function newNode(hasWaited = false) {
  const configuration = configurationOf(3);
  const learner = new Learner(configuration, 1);
  const replica = new Replica({ machine: newStore(), node: 1 });
  const ignore = (): void => undefined;
  const get = new ByteWriter();
  encodeGet(get, "key");
  let ask = (): unknown => undefined;
  const replication = new Replication({
    ...{ learner, replica, send: ignore, act: ignore, later: ignore, failed: ignore, machineFailed: ignore },
    snapshots: new MemorySnapshots(newMemorySnapshotArea(1_000_000)),
    snapshotBytes: 1_000_000,
    memberships: firstMemberships(configuration),
    comparing: { node: 1, intervalMs: 10_000, nowMs: () => 0, propose: ignore },
    pushes(query) {
      ask = () => query(get.view());
      return hasWaited;
    },
  });
  const apply = (step: "compare" | "digest", node: number): void => {
    const value = encodeCheck({ step, node, slot: 1, digest: 1 });
    replication.deliver({ kind: "chosen", slot: replica.appliedSlot + 1, value });
  };
  return { replication, apply, woke: vi.spyOn(learner, "woke"), ask: () => ask() };
}

test("a replica that differs from the majority answers no query", () => {
  const { apply, ask } = newNode();
  apply("compare", 2);
  expect(ask()).toBeDefined();
  for (const node of [2, 3]) apply("digest", node);
  expect(ask).toThrow("no working replica");
});

test("a replica answers as soon as it has recovered, although it may never get another slot", () => {
  const { replication, ask } = newNode();
  replication.recover();
  expect(ask()).toBeDefined();
});

test("a replica that has stopped answers no query", () => {
  const { replication, apply, ask } = newNode();
  apply("compare", 2);
  replication.close();
  expect(ask).toThrow("no working replica");
});

test.each([true, false])("the learner hears whether a client waited for the slot: %s", (hasWaited) => {
  const { apply, woke } = newNode(hasWaited);
  apply("compare", 2);
  expect(woke).toHaveBeenCalledTimes(Number(hasWaited));
});
