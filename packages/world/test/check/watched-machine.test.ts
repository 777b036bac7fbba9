import { StorageError } from "@synod/storage";
import { encodeBegin, newKeyValueMachine } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { expect, test } from "vitest";
import { WatchedMachine } from "../../src/check/watched-machine.ts";

test("a watched machine has all members of a state machine that replicas use", () => {
  const machine = newKeyValueMachine();
  const watched = new WatchedMachine(machine);
  expect([watched.name, watched.touches, watched.due]).toEqual([machine.name, machine.touches, machine.due]);
  expect(watched.format).toBe(undefined);
  const begin = new ByteWriter();
  encodeBegin(begin);
  watched.apply(new ByteReader(begin.view()), new ByteWriter(), 1);
  expect(watched.format).toBe("revisions");
});

test("damage in a snapshot is not blamed on the machine that restores it", () => {
  const watched = new WatchedMachine(newKeyValueMachine());
  function* failingWith(failure: Error): Iterable<Uint8Array> {
    yield new Uint8Array(0);
    throw failure;
  }
  expect(() => watched.restore(failingWith(new StorageError("corrupt", "1.snapshot", "a block is damaged")))).toThrow(
    StorageError,
  );
  expect(() => watched.restore(failingWith(new Error("a bug")))).toThrow("the replica cannot start again");
});
