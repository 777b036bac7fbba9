/** Tests what a log does with damage before its end if its owner can continue without the lost records. */
import { describe, expect, test } from "vitest";
import { FileLog, type AcceptsLoss, type Recovery } from "@synod/storage";
import { FaultyFiles } from "@synod/storage/faults";

interface Opened {
  readonly log: FileLog;
  readonly recovery: Recovery;
  /** The records, with the lost ones marked. */
  readonly found: readonly (string | number | undefined)[];
}

function open(files: FaultyFiles, acceptsLoss: AcceptsLoss = () => true): Opened {
  const log = new FileLog("data", "acceptor 1", files);
  const found: (string | number | undefined)[] = [];
  const recovery = log.recover(
    (bytes) => found.push(new TextDecoder().decode(bytes)),
    (through) => {
      found.push(through);
      return acceptsLoss(through);
    },
  );
  return { log, recovery, found };
}

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const segment = (number: number): string => `data/000000000000000${number}.log`;

/** Three segments: slots 1 and 7, slots 3 and 4, slot 5. */
function usedFiles(): FaultyFiles {
  const files = new FaultyFiles();
  const { log } = open(files);
  for (const slots of [[1, 7], [3, 4], [5]]) {
    if (slots[0] !== 1) log.rotate([bytes("promise")]);
    for (const slot of slots) log.append(bytes(`slot ${slot}`), slot);
    log.sync((failure) => expect(failure).toBeUndefined());
  }
  log.close();
  return files;
}

test.each([1, 2])("segment %i is damaged if it is cut off between two records, and later ones follow", (number) => {
  const files = new FaultyFiles();
  const { log } = open(files);
  const cuts = [1, 3].map((slot) => {
    log.append(bytes("kept"), slot);
    const cut = log.segmentBytes;
    log.append(bytes("lost"), slot + 1);
    log.rotate([bytes("promise")]);
    return cut;
  });
  log.close();
  const file = files.open(segment(number), "write");
  file.truncate(cuts[number - 1] ?? 0);
  file.close();
  expect(() => open(files, () => false)).toThrow("the segment is cut off");
  expect(open(files).found).toContain(2 * number);
});

test("a segment without a checkpoint is whole, although a removed one before it had higher positions", () => {
  const files = new FaultyFiles();
  const { log } = open(files);
  log.append(bytes("slot 7"), 7);
  log.rotate([]);
  log.append(bytes("slot 3"), 3);
  log.rotate([bytes("promise")]);
  log.trim(7, 1);
  log.close();
  expect(open(files, () => false).found).toEqual(["slot 3", "promise"]);
});

test("a trimmed segment that a crash brings back does not make a later one look cut off", () => {
  const files = new FaultyFiles();
  const { log } = open(files);
  log.append(bytes("slot 7"), 7);
  log.rotate([]);
  log.append(bytes("slot 3"), 3);
  const trimmed = files.contents(segment(1));
  log.trim(7, 1);
  log.rotate([bytes("promise")]);
  log.close();
  const file = files.open(segment(1), "create");
  file.write(trimmed, 0, trimmed.length, 0);
  file.close();
  const again = open(files, () => false).log;
  again.rotate([bytes("promise")]);
  again.close();
  expect(open(files, () => false).found).toEqual(["slot 7", "slot 3", "promise", "promise"]);
});

describe("a damaged record of an older segment", () => {
  test("is lost together with the later ones in that segment; the next segment limits their positions", () => {
    const files = usedFiles();
    files.damage(segment(2), files.contents(segment(2)).length - 1);
    const { recovery, found } = open(files);
    expect(found).toEqual(["slot 1", "slot 7", "promise", "slot 3", 7, "promise", "slot 5"]);
    expect(recovery.damage).toMatchObject({ reason: "corrupt", where: expect.stringContaining(segment(2)) });
  });

  test("stops a log whose owner needs the record", () => {
    const files = usedFiles();
    files.damage(segment(1), 100);
    expect(() => open(files, () => false)).toThrow(expect.objectContaining({ reason: "corrupt" }));
    expect(() => new FileLog("data", "acceptor 1", files).recover(() => undefined)).toThrow(
      expect.objectContaining({ reason: "corrupt" }),
    );
  });

  test("remains until its slots are trimmed, even after a crash", () => {
    const files = usedFiles();
    files.damage(segment(1), 100);
    const { log } = open(files);
    log.trim(6);
    const found = files.crash({ piece: () => 0, name: () => false });
    expect(open(found).found).toEqual([7, "promise", "slot 3", "slot 4", "promise", "slot 5"]);
    log.trim(7);
    const again = open(files.crash({ piece: () => 0, name: () => false }));
    expect(again.found).toEqual(["promise", "slot 5"]);
    expect(again.recovery.damage).toBeUndefined();
  });

  test("is limited by a later segment when the next one is damaged, too", () => {
    const files = usedFiles();
    files.damage(segment(1), 3);
    files.damage(segment(2), 100);
    expect(open(files).found).toEqual([7, 7, "promise", "slot 5"]);
  });

  test("has an unknown position in a log that an earlier release wrote", () => {
    const files = new FaultyFiles();
    const { log } = open(files);
    log.append(bytes("promise"), 0);
    log.rotate([bytes("promise")]);
    log.close();
    files.damage(segment(1), 100);
    expect(() => open(files, (through) => through !== undefined)).toThrow("damaged");
  });
});

test("damage to the last segment is accepted only by an owner that needs nothing: then the log starts empty, even after a crash", () => {
  const files = usedFiles();
  files.damage(segment(3), 3);
  expect(() => open(files, (through) => through !== undefined)).toThrow("damaged");
  const operations = files.operations;
  open(files).log.close();
  const whole = files.operations - operations;
  for (let last = 1; last <= whole; last++) {
    const crashed = usedFiles();
    crashed.damage(segment(3), 3);
    const first = crashed.operations;
    crashed.fault = ({ ordinal }) => (ordinal === first + last ? "power-off" : undefined);
    try {
      open(crashed).log.close();
    } catch (cause) {
      expect(cause).toMatchObject({ name: "StorageError", reason: "io" });
    }
    const found = crashed.crash({ piece: ({ sizeBytes }) => sizeBytes, name: () => true });
    open(found).log.close();
    const { log, recovery } = open(found);
    expect(recovery, `power off at operation ${last}`).toEqual({ records: 0, sizeBytes: 0, tornBytes: 0 });
    log.append(bytes("again"), 0);
    log.sync((failure) => expect(failure).toBeUndefined());
    log.close();
    expect(open(found).found).toEqual(["again"]);
  }
});
