/** An acceptor that has lost votes must not vote as if it had them, whichever file of its log they were in. */
import { expect, test, vi } from "vitest";
import { FileLog, StorageError } from "@synod/storage";
import { FaultyFiles, losableSegments } from "@synod/storage/internal/faults";

function open(files: FaultyFiles): { readonly log: FileLog; readonly records: readonly string[] } {
  const log = new FileLog("data", "acceptor 1", files);
  const records: string[] = [];
  log.recover((bytes) => records.push(new TextDecoder().decode(bytes)));
  return { log, records };
}

/** A log of four segments with a record for one slot each. Slots up to `trimmed` are removed. */
function usedFiles(trimmed = 0): FaultyFiles {
  const files = new FaultyFiles();
  const { log } = open(files);
  for (const slot of [1, 2, 3, 4]) {
    if (slot > 1) log.rotate([]);
    log.append(new TextEncoder().encode(`slot ${slot}`), slot);
    log.sync((failure) => expect(failure).toBeUndefined());
  }
  log.trim(trimmed);
  return files;
}

/** The files as the power going off leaves them, with nothing that was not synced. */
function afterCrash(files: FaultyFiles): FaultyFiles {
  return files.crash({ piece: () => 0, name: () => false });
}

/** What an earlier release does when it opens a log. */
function openAsEarlierRelease(files: FaultyFiles): void {
  for (const name of files.names("data")) if (name.endsWith(".new")) files.remove(`data/${name}`);
  files.syncFolder("data");
}

function requireNoticed(files: FaultyFiles): void {
  const segments = losableSegments(files);
  expect(segments.length).toBeGreaterThan(1);
  for (const path of segments) {
    const found = afterCrash(files);
    found.lose(path);
    expect(() => open(found), path).toThrow(StorageError);
    expect(() => open(found), path).toThrow(expect.objectContaining({ reason: "corrupt", where: path }));
  }
}

test.each([0, 1, 2])(
  "a lost segment is noticed, even the first or last one, with slots up to %i dropped",
  (trimmed) => {
    const files = usedFiles(trimmed);
    requireNoticed(files);
    const again = afterCrash(files);
    open(again).log.close();
    requireNoticed(again);
  },
);

test("a log that an earlier release has used opens, and from then on a lost segment is noticed", () => {
  const files = usedFiles(1);
  openAsEarlierRelease(files);
  expect(open(files).records).toEqual(["slot 2", "slot 3", "slot 4"]);
  requireNoticed(files);
});

test.each([1, 2])("a lost record is noticed, even if the power failed while segment %i was completed", (slots) => {
  const files = new FaultyFiles();
  const { log } = open(files);
  const written = ["slot 1", "slot 2"].slice(0, slots);
  for (const [index, record] of written.entries()) {
    if (index > 0) log.rotate([]);
    log.append(new TextEncoder().encode(record), index + 1);
    log.sync((failure) => expect(failure).toBeUndefined());
  }
  const crashes: FaultyFiles[] = [];
  files.fault = () => {
    // Each bit says whether one of the changed names survives.
    for (let bits = 0; bits < 16; bits++) {
      let place = 0;
      crashes.push(files.crash({ piece: () => 0, name: () => ((bits >> place++) & 1) === 1 }));
    }
    return undefined;
  };
  log.rotate([]);
  const outcomes = new Set<unknown>();
  for (const crashed of crashes) {
    const segments = crashed
      .names("data")
      .filter((name) => name.endsWith(".log"))
      .map((name) => `data/${name}`);
    // The node, not the log, notices the loss of a whole log.
    for (const path of segments.length > 1 ? segments : []) {
      const found = afterCrash(crashed);
      found.lose(path);
      try {
        outcomes.add(open(found).records.join());
      } catch (failure) {
        outcomes.add(Object(failure).reason);
      }
    }
  }
  expect(outcomes).toEqual(new Set([written.join(), "corrupt"]));
});

test("a log whose marker files cannot be created leaves no file open, because it is opened again and again", () => {
  const files = usedFiles(1);
  openAsEarlierRelease(files);
  const openFile = files.open.bind(files);
  const closes: unknown[] = [];
  vi.spyOn(files, "open").mockImplementation((path, mode) => {
    if (mode === "create") throw new StorageError("io", path, "no room");
    const file = openFile(path, mode);
    closes.push(vi.spyOn(file, "close"));
    return file;
  });
  expect(() => open(files)).toThrow("no room");
  expect(closes).not.toHaveLength(0);
  for (const close of closes) expect(close).toHaveBeenCalled();
});
