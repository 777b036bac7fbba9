import { readdirSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { FileLog, nodeFiles, StorageError } from "@synod/storage";
import { FaultyFiles, type Fault, type FileOperation } from "@synod/storage/faults";
import { temporaryFolder } from "./places.ts";

const headerBytes = 96;
const recordHeaderBytes = 20;
const owner = "acceptor 1";
const first = join("data", "0000000000000001.log");
const second = join("data", "0000000000000002.log");

function record(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

function recovered(files: FaultyFiles) {
  const log = new FileLog("data", owner, files);
  const records: string[] = [];
  const recovery = log.recover((bytes) => records.push(new TextDecoder().decode(bytes)));
  return { log, records, recovery };
}

function syncNow(log: FileLog): StorageError | undefined {
  let reported: readonly (StorageError | undefined)[] = [];
  log.sync((failure) => (reported = [...reported, failure]));
  expect(reported).toHaveLength(1);
  return reported[0];
}

/** A log with each of the texts synced alone. */
function logOf(texts: readonly string[], files = new FaultyFiles()) {
  const { log } = recovered(files);
  for (const [index, text] of texts.entries()) {
    log.append(record(text), index + 1);
    expect(syncNow(log)).toBeUndefined();
  }
  return { log, files };
}

function refusal(run: () => unknown): StorageError {
  try {
    run();
  } catch (cause) {
    if (cause instanceof StorageError) return cause;
    throw cause;
  }
  throw new Error("expected a StorageError");
}

describe("damage", () => {
  const texts = ["one", "two", "three", "four"];
  const lengths = texts.map((text) => recordHeaderBytes + text.length);
  const offsets = lengths.map((_, i) => headerBytes + lengths.slice(0, i).reduce((sum, length) => sum + length, 0));
  const end = headerBytes + lengths.reduce((sum, length) => sum + length, 0);

  test.each(Array.from({ length: end - recordHeaderBytes - "four".length }, (_, at) => at))(
    "to byte %i, with durable data behind it, is refused with its place",
    (at) => {
      const { files } = logOf(texts);
      files.damage(first, at);
      const { reason, where } = refusal(() => recovered(files));
      const damaged = offsets.findLast((offset) => offset <= at) ?? 0;
      expect([reason, where]).toEqual(["corrupt", `${first} at byte ${damaged}`]);
    },
  );

  test("to the last record looks like a torn end: the record is cut off, and this is reported", () => {
    const { files } = logOf(texts);
    files.damage(first, end - 1);
    const { records, recovery, log } = recovered(files);
    expect(records).toEqual(["one", "two", "three"]);
    expect(recovery).toEqual({ records: 3, sizeBytes: 11, tornBytes: lengths[3] });
    log.append(record("five"), 5);
    expect(syncNow(log)).toBeUndefined();
    expect(recovered(files).records).toEqual(["one", "two", "three", "five"]);
  });

  test("to the last record is refused if the log had been closed properly", () => {
    const { log, files } = logOf(texts);
    log.close();
    files.damage(first, end - 1);
    const { reason, where } = refusal(() => recovered(files));
    expect([reason, where]).toEqual(["corrupt", `${first} at byte ${offsets[3] ?? 0}`]);
  });

  test("closing repeatedly adds nothing", () => {
    const { log, files } = logOf(texts);
    log.close();
    const size = files.contents(first).length;
    for (let i = 0; i < 3; i++) recovered(files).log.close();
    expect(files.contents(first)).toHaveLength(size);
    expect(recovered(files).recovery).toEqual({ records: 4, sizeBytes: 15, tornBytes: 0 });
  });

  test("to a checkpoint is refused, even if nothing follows it", () => {
    const { log, files } = logOf(texts);
    log.rotate([record("promised 7")]);
    files.damage(second, headerBytes + recordHeaderBytes);
    expect(refusal(() => recovered(files))).toMatchObject({
      reason: "corrupt",
      where: `${second} at byte ${headerBytes}`,
    });
  });

  test("to the end of an older segment is refused", () => {
    const { log, files } = logOf(texts);
    log.rotate([]);
    files.damage(first, end - 1);
    expect(refusal(() => recovered(files))).toMatchObject({
      reason: "corrupt",
      where: `${first} at byte ${offsets[3] ?? 0}`,
    });
  });

  test("that removed a segment from the middle is refused", () => {
    const { log, files } = logOf(texts);
    log.rotate([]);
    log.rotate([]);
    files.remove(second);
    expect(refusal(() => recovered(files))).toMatchObject({ reason: "corrupt", where: second });
  });

  test.each([0, 1, 31])("that cut a segment to %i bytes is refused, because no crash does that", (size) => {
    const { files } = logOf(texts);
    files.open(first, "write").truncate(size);
    expect(refusal(() => recovered(files)).reason).toBe("corrupt");
  });

  test("a value that looks like a record is not mistaken for one behind a torn record", () => {
    // The whole of another log, records and all, as a value whose record is torn at its end.
    const inner = logOf(["inner one", "inner two"]).files.contents(first);
    const { log, files } = logOf(["before"]);
    log.append(inner, 2);
    expect(syncNow(log)).toBeUndefined();
    const size = files.contents(first).length;
    files.open(first, "write").truncate(size - 1);
    expect(recovered(files).records).toEqual(["before"]);
  });

  test("a torn value with many bytes that look like long records is skipped quickly", () => {
    const { log, files } = logOf(["before"]);
    log.append(new Uint8Array(Uint32Array.from({ length: 2 ** 19 }, (_, index) => (index % 2) * 2 ** 19).buffer), 2);
    expect(syncNow(log)).toBeUndefined();
    files.open(first, "write").truncate(files.contents(first).length - 1);
    const before = process.cpuUsage();
    expect(recovered(files).records).toEqual(["before"]);
    // Calculating the checksum of each of them takes half a minute of processor time.
    expect(process.cpuUsage(before).user).toBeLessThan(15_000_000);
  });
});

describe("a failure", () => {
  const oneShot = (kind: FileOperation["kind"], fault: Fault) => {
    let armed = true;
    return (operation: FileOperation) => {
      if (!armed || operation.kind !== kind) return undefined;
      armed = false;
      return fault;
    };
  };

  test.each([
    ["write", "io", "io"],
    ["write", "full", "full"],
    ["sync", "io", "io"],
    ["sync", "full", "full"],
    ["write", { shortBytes: 0 }, "io"],
  ] as const)("of a %s (%j) fails the log for good", (kind, fault, reason) => {
    const { log, files } = logOf(["one"]);
    files.fault = oneShot(kind, fault);
    log.append(record("two"), 2);
    expect(syncNow(log)).toMatchObject({ name: "StorageError", reason });
    expect(refusal(() => log.append(record("three"), 3)).reason).toBe(reason);
    expect(syncNow(log)).toMatchObject({ reason });
    expect(refusal(() => log.rotate([])).reason).toBe(reason);
    expect(refusal(() => log.trim(1)).reason).toBe(reason);
    log.close();
    expect(recovered(files.crash({ piece: () => 0, name: () => false })).records).toEqual(["one"]);
  });

  test("of a sync also fails the callers that wait for the next one", () => {
    const pending: (() => void)[] = [];
    const { log, files } = (() => {
      const files = new FaultyFiles({ later: (finish) => pending.push(finish) });
      return { log: recovered(files).log, files };
    })();
    const reports: (string | undefined)[] = [];
    files.fault = oneShot("sync", "io");
    for (const text of ["one", "two", "three"]) {
      log.append(record(text), 1);
      log.sync((failure) => reports.push(failure?.reason));
    }
    expect(pending).toHaveLength(1);
    pending.shift()?.();
    expect(reports).toEqual(["io", "io", "io"]);
    expect(pending).toHaveLength(0);
  });

  test("data that a failed sync lost but the cache still has is written again before it is used", () => {
    const { log, files } = logOf(["one"]);
    files.fault = oneShot("sync", "io");
    log.append(record("two"), 2);
    expect(syncNow(log)).toMatchObject({ reason: "io" });
    log.close();
    const again = recovered(files);
    expect(again.records).toEqual(["one", "two"]);
    expect(recovered(files.crash({ piece: () => 0, name: () => false })).records).toEqual(["one", "two"]);
  });

  test("writes that store only a part are continued", () => {
    const files = new FaultyFiles();
    files.fault = ({ kind }) => (kind === "write" || kind === "read" ? { shortBytes: 3 } : undefined);
    logOf(["one", "two", "three"], files);
    expect(recovered(files).records).toEqual(["one", "two", "three"]);
  });

  test("a full disk is reported as such, and loses nothing acknowledged", () => {
    const files = new FaultyFiles({ capacityBytes: 300 });
    const { log } = recovered(files);
    let acknowledged = 0;
    let failure: StorageError | undefined;
    while (failure === undefined) {
      log.append(record(`value ${acknowledged}`), 1);
      failure = syncNow(log);
      if (failure === undefined) acknowledged += 1;
    }
    expect(failure).toMatchObject({ reason: "full", where: first });
    const { records } = recovered(files.crash({ piece: ({ sizeBytes }) => sizeBytes, name: () => true }));
    expect(records).toEqual(Array.from({ length: acknowledged }, (_, i) => `value ${i}`));
  });
});

describe("syncs", () => {
  test("only one runs at a time; requests meanwhile share the next one", () => {
    const pending: (() => void)[] = [];
    const files = new FaultyFiles({ later: (finish) => pending.push(finish) });
    const { log } = recovered(files);
    let syncs = 0;
    files.fault = ({ kind }) => {
      if (kind === "sync") syncs += 1;
      return undefined;
    };
    const done: number[] = [];
    for (let i = 1; i <= 4; i++) {
      log.append(record(`${i}`), i);
      log.sync(() => done.push(i));
    }
    expect([syncs, done]).toEqual([1, []]);
    pending.shift()?.();
    expect([syncs, done]).toEqual([2, [1]]);
    pending.shift()?.();
    expect([syncs, done]).toEqual([2, [1, 2, 3, 4]]);
  });

  test("all records of a turn are written with one write", () => {
    const { log, files } = logOf([]);
    let writes = 0;
    files.fault = ({ kind }) => {
      if (kind === "write") writes += 1;
      return undefined;
    };
    for (let i = 1; i <= 100; i++) log.append(record(`record ${i}`), i);
    expect(syncNow(log)).toBeUndefined();
    expect(writes).toBe(1);
  });

  test("buffered records are limited: above the limit they are written before the sync", () => {
    const { log, files } = logOf([]);
    const before = files.contents(first).length;
    for (let i = 1; i <= 9; i++) log.append(new Uint8Array(1024 * 1024), i);
    expect(files.contents(first).length).toBeGreaterThan(before);
    expect(syncNow(log)).toBeUndefined();
    expect(recovered(files).recovery.records).toBe(9);
  });
});

describe("in a real folder", () => {
  test("a segment cut off in its last record is repaired, and one of another version is refused", () => {
    const folder = temporaryFolder();
    const log = new FileLog(folder, owner);
    log.recover(() => undefined);
    for (const text of ["one", "two"]) log.append(record(text), 1);
    expect(syncNow(log)).toBeUndefined();
    const [name] = readdirSync(folder);
    const path = join(folder, name ?? "");
    truncateSync(path, headerBytes + 2 * recordHeaderBytes + 5);
    const again = new FileLog(folder, owner);
    expect(again.recover(() => undefined)).toEqual({ records: 1, sizeBytes: 3, tornBytes: recordHeaderBytes + 2 });
    again.close();
    writeFileSync(path, Buffer.concat([Buffer.from("synodlog"), Buffer.from([9, 0, 0, 0]), Buffer.alloc(90)]));
    expect(refusal(() => new FileLog(folder, owner).recover(() => undefined))).toMatchObject({
      reason: "version",
      message: `${path} at byte 8: log format version 9, expected 2`,
    });
  });

  test("a folder that cannot be created is reported as such", () => {
    const file = join(temporaryFolder(), "file");
    writeFileSync(file, "");
    expect(refusal(() => new FileLog(file, owner).recover(() => undefined))).toMatchObject({
      reason: "io",
      where: file,
    });
    expect(refusal(() => new FileLog(join(file, "below"), owner).recover(() => undefined)).reason).toBe("io");
  });
});

test("records and positions that are too large are refused", () => {
  const { log } = logOf([]);
  expect(() => log.append(record("a"), -1)).toThrow(RangeError);
  expect(() => log.append(record("a"), 1.5)).toThrow(RangeError);
  expect(() => log.append(record("a"), Number.MAX_SAFE_INTEGER)).toThrow(RangeError);
  expect(() => log.append(new Uint8Array(64 * 1024 * 1024 + 1), 1)).toThrow(RangeError);
});

test("a log does not rotate during a sync, because only that sync may learn of its failure", () => {
  const pending: (() => void)[] = [];
  const { log } = recovered(new FaultyFiles({ later: (finish) => pending.push(finish) }));
  log.append(record("one"), 1);
  let done = false;
  log.sync((failure) => (done = failure === undefined));
  expect(() => log.rotate([])).toThrow(RangeError);
  for (const finish of pending) finish();
  expect(done).toBe(true);
  expect(() => log.rotate([])).not.toThrow();
});

test("a trim stops when it has removed enough", () => {
  const { log, files } = logOf([]);
  for (const position of [1, 2, 3]) {
    log.append(record(`record ${position}`), position);
    log.rotate([]);
  }
  log.trim(3, 1);
  expect(recovered(files.crash({ piece: () => 0, name: () => false })).records).toEqual(["record 2", "record 3"]);
});

describe("a trim in the background", () => {
  /** A log with three full segments, whose removals end when the test calls them. */
  function newLog() {
    const files = new FaultyFiles();
    const pending: ((failure?: StorageError) => void)[] = [];
    const emptyLater = (_: string, done: (failure?: StorageError) => void) => void pending.push(done);
    const log = new FileLog("data", owner, Object.assign(files, { emptyLater }));
    log.recover(() => undefined);
    const fill = (position: number): void => {
      log.append(record(`record ${position}`), position);
      log.rotate([]);
    };
    for (const position of [1, 2, 3]) fill(position);
    const segments = () => files.list("data").filter((name) => name.endsWith(".log")).length;
    return { log, pending, fill, segments };
  }

  test("removes one segment after the other, and none that was filled later", () => {
    const { log, pending, fill, segments } = newLog();
    log.trim(9, 1);
    fill(4);
    const counts = [segments()];
    for (let done = pending.shift(); done !== undefined; done = pending.shift()) {
      expect(pending).toEqual([]);
      done();
      counts.push(segments());
    }
    expect(counts).toEqual([4, 3, 2, 2]);
  });

  test("fails the log if a removal fails", () => {
    const { log, pending, segments } = newLog();
    log.trim(9, 1);
    const failure = new StorageError("io", "data", "the disk failed");
    pending.shift()?.(failure);
    expect([syncNow(log), segments()]).toEqual([failure, 3]);
  });
});

describe("wrong arguments change nothing", () => {
  test("a checkpoint with a record that is too large, a text, and a trim without a position", () => {
    const { log, files } = logOf(["one"]);
    log.rotate([]);
    expect(() => log.rotate([new Uint8Array(64 * 1024 * 1024 + 1)])).toThrow("expected at most 67108864 bytes");
    expect(() => log.rotate(["text" as never])).toThrow("expected a Uint8Array, got string");
    expect(() => log.append("text" as never, 2)).toThrow("expected a Uint8Array, got string");
    expect(() => log.append(Uint32Array.of(1000) as never, 2)).toThrow("got [object Uint32Array]");
    for (const position of [undefined as never, NaN]) expect(() => log.trim(position)).toThrow("expected a number");
    log.append(record("two"), 2);
    expect(syncNow(log)).toBeUndefined();
    expect(recovered(files).records).toEqual(["one", "two"]);
  });
});

test("a sync that begins in a callback is reported after those that already wait", async () => {
  const log = new FileLog(temporaryFolder(), owner, nodeFiles({ sync: "later" }));
  log.recover(() => undefined);
  const reported: number[] = [];
  const write = (position: number, then?: () => void): void => {
    log.append(record("some"), position);
    log.sync(() => {
      reported.push(position);
      then?.();
    });
  };
  write(1, () => write(3));
  write(2);
  await expect.poll(() => reported.length).toBe(3);
  expect(reported).toEqual([1, 2, 3]);
  log.close();
});
