/** Clients in a replica's thread may query it after each slot, but only while its state can be trusted. */
import { encodeCheck, encodeGet, newStore, Replica } from "@synod/machines/internal";
import { configurationOf, firstMemberships, Learner } from "@synod/protocol/internal/multi";
import { MemorySnapshots, newMemorySnapshotArea } from "@synod/storage";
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
  let isAnswered = (): boolean => false;
  const replication = new Replication({
    ...{ learner, replica, send: ignore, act: ignore, later: ignore, failed: ignore, machineFailed: ignore },
    snapshots: new MemorySnapshots(newMemorySnapshotArea(1_000_000)),
    snapshotBytes: 1_000_000,
    memberships: firstMemberships(configuration),
    comparing: { node: 1, intervalMs: 10_000, nowMs: () => 0, propose: ignore },
    pushes(query) {
      isAnswered = () => query(get.view()) !== undefined;
      return hasWaited;
    },
  });
  const apply = (step: "compare" | "digest", node: number): void => {
    const value = encodeCheck({ step, node, slot: 1, digest: 1, fingerprint: 0 });
    replication.deliver({ kind: "chosen", slot: replica.appliedSlot + 1, value });
  };
  return { replication, apply, woke: vi.spyOn(learner, "woke"), isAnswered: () => isAnswered() };
}

test("a replica that differs from the majority answers no query", () => {
  const { apply, isAnswered } = newNode();
  apply("compare", 2);
  expect(isAnswered()).toBe(true);
  for (const node of [2, 3]) apply("digest", node);
  expect(isAnswered()).toBe(false);
});

test("nor does one that has stopped", () => {
  const { replication, apply, isAnswered } = newNode();
  apply("compare", 2);
  replication.close();
  expect(isAnswered()).toBe(false);
});

test.each([true, false])("the learner hears whether a client waited for the slot: %s", (hasWaited) => {
  const { apply, woke } = newNode(hasWaited);
  apply("compare", 2);
  expect(woke).toHaveBeenCalledTimes(Number(hasWaited));
});
