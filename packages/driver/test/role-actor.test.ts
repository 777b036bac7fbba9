import { addressOf } from "@synod/protocol";
import { MemoryLog, newMemoryLogArea, StorageError } from "@synod/storage";
import { expect, test, vi } from "vitest";
import { RoleActor, type Front } from "../src/internal.ts";
import { codec, failure, ScriptedRole, vote, type Delivery, type Entry, type Message } from "./stage.ts";

const ofSnapshot = new StorageError("io", "a snapshot", "made to fail");

function start() {
  const failed = vi.fn();
  const snapshot = vi.fn(() => true);
  const log = new MemoryLog(newMemoryLogArea());
  log.sync = (done) => done(failure);
  let front: Front<Message, Entry, Delivery>;
  const actor = new RoleActor({
    address: addressOf("learner", 1),
    role: new ScriptedRole(),
    log,
    codec,
    host: { send: vi.fn(), attach: vi.fn(), detach: vi.fn() } as never,
    failed,
    consumer(given) {
      front = given;
      return { recover: () => 0, deliver: vi.fn(), status: () => ({}), snapshot, close: vi.fn() };
    },
  });
  actor.start();
  const ends = { log: () => front.act(vote("a")), snapshot: () => front.failed(ofSnapshot), stop: () => actor.stop() };
  return { actor, failed, snapshot, ends };
}

test.each([
  ["log", failure],
  ["snapshot", ofSnapshot],
] as const)("a role whose %s fails reports only that failure, and shows it in its status", (first, expected) => {
  const { actor, failed, ends } = start();
  expect(actor.status()).not.toHaveProperty("storageFailure");
  ends[first]();
  ends.snapshot();
  ends.log();
  expect(failed.mock.calls).toEqual([[expected]]);
  expect(actor.status()).toHaveProperty("storageFailure", expected.message);
});

test.each(["log", "snapshot", "stop"] as const)("a role that has stopped begins no snapshot (%s)", (cause) => {
  const { actor, snapshot, ends } = start();
  expect(actor.snapshot()).toBe(true);
  ends[cause]();
  expect(actor.snapshot()).toBe(false);
  expect(snapshot).toHaveBeenCalledOnce();
});
