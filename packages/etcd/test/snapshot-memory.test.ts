/** A snapshot for etcd holds a copy of the store only as long as it is read. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { noAccounts } from "../src/auth/accounts.ts";
import { snapshotOf } from "../src/snapshot/take-snapshot.ts";
import { BoltFile } from "../src/snapshot/bolt-reader.ts";
import type { Store } from "../src/store.ts";
import { encodeKeys } from "./encoded-keys.ts";
import { descriptorOf } from "./open-file.ts";

/** Each key is a page of its own, and two of them do not fit into one slab. */
const valueOf = (index: number): Buffer => Buffer.alloc(17 * 1024 * 1024, index);

function storeOf(keys: number, failsAt = -1) {
  const allocated = vi.spyOn(Buffer, "allocUnsafeSlow");
  onTestFinished(() => allocated.mockRestore());
  async function* pages() {
    for (let index = 1; index <= keys; index++) {
      if (index === failsAt) throw new Error("no majority");
      const record = {
        key: Uint8Array.of(index),
        value: valueOf(index),
        createRevision: 2,
        modRevision: 2,
        version: 1,
      };
      yield { revision: 2, records: encodeKeys([{ ...record, lease: 0n }]) };
    }
  }
  const slabs = () => allocated.mock.results.filter((_, call) => allocated.mock.calls[call]?.[0] === 32 * 1024 * 1024);
  return {
    store: { pages, leases: async () => [] } as unknown as Store,
    freed: () => slabs().map(({ value }) => value.length === 0),
  };
}

test("the copy is complete, and is freed after the last part", async () => {
  const { store, freed } = storeOf(3);
  const { parts } = await snapshotOf(store, async () => ({ accounts: noAccounts }));
  expect(freed()).toEqual([false, false]);
  const folder = mkdtempSync(join(tmpdir(), "synod-snapshot-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, "snapshot");
  writeFileSync(path, Buffer.concat([...parts]));
  expect(freed()).toEqual([true, true]);
  const file = new BoltFile(descriptorOf(path));
  const hasValue = Array.from(file.entries("key"), ({ value }, index) =>
    valueOf(index + 1).equals(value.subarray(-valueOf(0).length)),
  );
  expect(hasValue).toEqual([true, true, true]);
});

test("the copy is freed if the caller stops", async () => {
  const { store, freed } = storeOf(2);
  const [first] = (await snapshotOf(store, async () => ({ accounts: noAccounts }))).parts;
  expect([first?.length, freed()]).toEqual([4096, [true]]);
});

test("the copy is freed if the store fails", async () => {
  const { store, freed } = storeOf(3, 3);
  await expect(snapshotOf(store, async () => ({ accounts: noAccounts }))).rejects.toThrow("no majority");
  expect(freed()).toEqual([true]);
});
