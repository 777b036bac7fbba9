import { join } from "node:path";
import { describe, expect, test, vi } from "vitest";
import { FileSnapshots, MemorySnapshots, newMemorySnapshotArea, StorageError } from "@synod/storage";
import { crc32c, setU32, u32 } from "@synod/wire";
import { FaultyFiles } from "@synod/storage/faults";

const path = join("data", "0000000000000007.snapshot");
const headerBytes = 36;
const content = Uint8Array.from({ length: 150_000 }, (_, i) => i % 251);

function save(store: FileSnapshots, slot: number, bytes: Uint8Array): StorageError | undefined {
  const writer = store.begin(slot);
  writer.append(bytes);
  const reports: (StorageError | undefined)[] = [];
  writer.commit((failure) => reports.push(failure));
  expect(reports).toHaveLength(1);
  return reports[0];
}

function saved(): FaultyFiles {
  const files = new FaultyFiles();
  const store = new FileSnapshots("data", files);
  expect(save(store, 7, content)).toBeUndefined();
  store.close();
  return files;
}

describe("a damaged snapshot", () => {
  test.each([0, 7, 8, 11, 12, 16, 24, 32, 35])(
    "header at byte %i is an error, and does not count as no snapshot",
    (at) => {
      const files = saved();
      files.damage(path, at);
      expect(() => new FileSnapshots("data", files).latest()).toThrow(expect.objectContaining({ reason: "corrupt" }));
    },
  );

  test("of another version is reported as such", () => {
    const files = saved();
    const header = files.contents(path).slice(0, headerBytes);
    setU32(header, 8, u32(header, 8) + 1);
    setU32(header, 32, crc32c(header, 0, 32));
    files.open(path, "write").write(header, 0, headerBytes, 0);
    expect(() => new FileSnapshots("data", files).latest()).toThrow(expect.objectContaining({ reason: "version" }));
  });

  test.each([0, 4, 65_539, 65_540, 140_000])("content at byte %i is found when it is read, with its place", (at) => {
    const files = saved();
    files.damage(path, headerBytes + at);
    const store = new FileSnapshots("data", files);
    const block = Math.floor(at / 65_540);
    expect(store.latest()).toEqual({ slot: 7, sizeBytes: content.length });
    expect(() => store.read(7, 0, content.length)).toThrow(
      expect.objectContaining({ reason: "corrupt", where: `${path} at byte ${headerBytes + block * 65_540}` }),
    );
    const sound = block === 0 ? 1 : 0;
    expect(store.read(7, sound * 65_536, 100)).toEqual(content.subarray(sound * 65_536, sound * 65_536 + 100));
  });

  test("that is cut off is an error", () => {
    const files = saved();
    files.open(path, "write").truncate(100_000);
    expect(() => new FileSnapshots("data", files).latest()).toThrow(expect.objectContaining({ reason: "corrupt" }));
  });

  test("can be skipped: the previous one counts, and the damaged file stays until a new one replaces it", () => {
    const files = saved();
    // A crash left the one before it.
    save(new FileSnapshots("older", files), 5, content);
    const older = files.contents("older/0000000000000005.snapshot");
    files.open("data/0000000000000005.snapshot", "create").write(older, 0, older.length, 0);
    files.damage(path, headerBytes);
    const store = new FileSnapshots("data", files);
    expect(store.latest()?.slot).toBe(7);
    store.passOver();
    expect(store.latest()?.slot).toBe(5);
    store.passOver();
    expect(store.latest()).toBeUndefined();
    expect(store.read(7, 0, 100)).toBeUndefined();
    expect(files.list("data")).toHaveLength(2);
    expect(save(store, 3, content)).toBeUndefined();
    expect(store.latest()?.slot).toBe(3);
    expect(files.list("data")).toEqual(["0000000000000003.snapshot"]);
  });

  test("can be replaced by a newer one", () => {
    const files = saved();
    files.damage(path, 0);
    const store = new FileSnapshots("data", files);
    expect(save(store, 8, content)).toBeUndefined();
    expect(store.latest()).toEqual({ slot: 8, sizeBytes: content.length });
    expect(files.list("data")).toEqual(["0000000000000008.snapshot"]);
  });
});

describe("a failure", () => {
  test.each(["write", "sync", "rename", "syncFolder"] as const)("of a %s leaves the older snapshot", (failing) => {
    const files = saved();
    const store = new FileSnapshots("data", files);
    let armed = true;
    files.fault = ({ kind }) => {
      if (!armed || kind !== failing) return undefined;
      armed = false;
      return "io";
    };
    expect(save(store, 9, content.subarray(0, 10))).toMatchObject({ reason: "io" });
    expect(files.list("data").filter((name) => name.endsWith(".new"))).toEqual([]);
    expect(store.latest()?.slot).toBe(7);
    expect(store.read(7, 0, content.length)).toEqual(content);
    expect(save(store, 9, content)).toBeUndefined();
    expect(store.read(9, 0, content.length)).toEqual(content);
  });

  test("because of a full disk is reported as such, and frees the space", () => {
    const files = new FaultyFiles({ capacityBytes: 100_000 });
    const store = new FileSnapshots("data", files);
    expect(save(store, 1, content.subarray(0, 1000))).toBeUndefined();
    const writer = store.begin(2);
    expect(() => writer.append(content)).toThrow(expect.objectContaining({ reason: "full" }));
    expect(() => writer.append(content)).toThrow(expect.objectContaining({ reason: "full" }));
    writer.abandon();
    expect(files.list("data")).toHaveLength(1);
    expect(save(store, 3, content.subarray(0, 50_000))).toBeUndefined();
  });
});

describe("a power failure", () => {
  test("before any operation of a commit leaves either the old or the new snapshot, complete, and nothing unfinished", () => {
    const kept = new Set<number | undefined>();
    for (let last = 0; ; last++) {
      const files = saved();
      const begun = files.operations;
      files.fault = ({ ordinal }) => (ordinal >= begun + last ? "power-off" : undefined);
      try {
        const store = new FileSnapshots("data", files);
        save(store, 9, content.subarray(100));
      } catch (cause) {
        if (!files.powerOff) throw cause;
      }
      for (const names of [false, true]) {
        for (const part of [0, 10, 5000]) {
          const found = files.crash({ piece: ({ sizeBytes }) => Math.min(part, sizeBytes), name: () => names });
          const store = new FileSnapshots("data", found);
          const slot = store.latest()?.slot;
          kept.add(slot);
          expect(store.read(slot ?? 0, 0, content.length)).toEqual(slot === 9 ? content.subarray(100) : content);
          expect(found.list("data").filter((name) => name.endsWith(".new"))).toEqual([]);
          expect(save(store, 10, content)).toBeUndefined();
        }
      }
      if (!files.powerOff) break;
    }
    expect([...kept]).toEqual([7, 9]);
  });
});

test("only one snapshot is written at a time", () => {
  const store = new FileSnapshots("data", new FaultyFiles());
  const writer = store.begin(1);
  expect(() => store.begin(2)).toThrow("another snapshot");
  writer.abandon();
  expect(() => writer.append(content)).toThrow("abandoned");
  store.begin(2).abandon();
});

test("a snapshot that is abandoned during its commit does not come back", () => {
  const pending: (() => void)[] = [];
  const files = new FaultyFiles({ later: (finish) => pending.push(finish) });
  const store = new FileSnapshots("data", files);
  const writer = store.begin(1);
  writer.append(content);
  let failure: StorageError | undefined;
  writer.commit((reported) => (failure = reported));
  writer.abandon();
  pending.shift()?.();
  expect(failure).toMatchObject({ reason: "io" });
  expect(store.latest()).toBeUndefined();
  expect(files.list("data")).toEqual([]);
});

test("the late end of an abandoned commit does not damage the next snapshot of its slot", () => {
  const pending: (() => void)[] = [];
  const files = new FaultyFiles({ later: (finish) => pending.push(finish) });
  const store = new FileSnapshots("data", files);
  const reports: unknown[] = [];
  const first = store.begin(1);
  first.append(new Uint8Array(3 * 1024 * 1024));
  first.commit((failure) => reports.push(failure?.reason));
  first.abandon();
  const second = store.begin(1);
  second.append(content);
  second.commit((failure) => reports.push(failure?.reason));
  while (pending.length > 0) pending.shift()?.();
  expect(reports.toSorted()).toEqual(["io", undefined]);
  expect(new FileSnapshots("data", files).read(1, 0, 200_000)).toEqual(content);
});

test("a commit that waits for the disk refuses more bytes, and no callback is lost", () => {
  const pending: (() => void)[] = [];
  const store = new FileSnapshots("data", new FaultyFiles({ later: (finish) => pending.push(finish) }));
  const writer = store.begin(1);
  const reports: unknown[] = [];
  for (let part = 0; part < 2; part++) writer.append(new Uint8Array(3 * 1024 * 1024));
  writer.whenReady?.(() => reports.push("first"));
  writer.commit((failure) => reports.push(failure ?? "committed"));
  writer.whenReady?.(() => reports.push("second"));
  expect(() => writer.append(content)).toThrow("being committed");
  while (pending.length > 0) pending.shift()?.();
  expect(reports).toEqual(["first", "second", "committed"]);
});

test("a large snapshot is synced in parts, one at a time, and a failed part fails it", () => {
  const files = new FaultyFiles();
  const syncs: ((failure?: StorageError) => void)[] = [];
  const open = files.open.bind(files);
  files.open = (...given) => Object.assign(open(...given), { sync: (done: () => void) => void syncs.push(done) });
  const store = new FileSnapshots("data", files);
  const writer = store.begin(7);
  for (let part = 0; part < 2; part++) writer.append(new Uint8Array(16 * 1024 * 1024));
  const reports: unknown[] = [];
  writer.commit((failure) => reports.push(failure));
  expect([syncs.length, reports]).toEqual([1, []]);
  const lost = new StorageError("io", "data", "a write was lost");
  syncs[0]?.(lost);
  expect([syncs.length, reports, store.latest()]).toEqual([1, [lost], undefined]);
});

test("a snapshot takes only bytes and a whole slot, in a file and in memory", () => {
  for (const store of [new FileSnapshots("data", new FaultyFiles()), new MemorySnapshots(newMemorySnapshotArea())]) {
    expect(() => store.begin(Number.NaN)).toThrow(RangeError);
    const writer = store.begin(1);
    for (const wrong of ["text", content.buffer, new DataView(content.buffer), Uint32Array.of(257)]) {
      expect(() => writer.append(wrong as never)).toThrow("bytes: expected a Uint8Array");
    }
  }
});

test("an older snapshot that a crash has left is removed before the next one needs its room", () => {
  const files = saved();
  const remove = vi.spyOn(files, "remove").mockReturnValue(undefined);
  save(new FileSnapshots("data", files), 8, content);
  remove.mockRestore();
  const snapshots = () => files.list("data").filter((name) => name.endsWith(".snapshot"));
  const store = new FileSnapshots("data", files);
  expect(snapshots()).toHaveLength(2);
  store.begin(9);
  expect(snapshots()).toEqual(["0000000000000008.snapshot"]);
});
