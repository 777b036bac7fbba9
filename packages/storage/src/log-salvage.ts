/** Reads what is left of a log that nobody writes to, without changing any file. */
import { join } from "node:path";
import { isDamage, StorageError } from "./error.ts";
import { nodeFiles } from "./node-files.ts";
import { segmentName, segmentNumber, unfinishedNumber } from "./segment.ts";
import { SegmentFolder } from "./segment-folder.ts";
import { SegmentReader } from "./segment-reader.ts";

/** Visits the records in order. At the first loss in each segment, it calls `damaged`, and continues with the next whole record. */
export function salvageLog(
  folder: string,
  owner: string,
  visit: (record: Uint8Array) => void,
  damaged: (damage: StorageError) => void,
): void {
  const names = nodeFiles().list(folder);
  const numbers = names.flatMap((name) => segmentNumber(name) ?? []);
  if (numbers.length === 0) return damaged(new StorageError("corrupt", folder, "the log is missing"));
  // Marker files lie before the first segment and after the last one, so a loss at either end is noticed too.
  const markers = names.flatMap((name) => unfinishedNumber(name) ?? []);
  const first = Math.min(...numbers, ...markers.map((number) => number + 1));
  const last = Math.max(...numbers, ...markers.map((number) => number - 1));
  const segments = new SegmentFolder(folder, owner, nodeFiles());
  for (let number = first; number <= last; number++) {
    try {
      const path = join(folder, segmentName(number));
      const whole = readSegment(path, { owner, number, isLast: number === last }, visit, damaged);
      if (whole !== undefined && numbers.includes(number + 1)) segments.requireComplete(whole);
    } catch (failure) {
      if (!(failure instanceof StorageError) || failure.reason === "version") throw failure;
      damaged(failure);
    }
  }
}

/** Returns the reader if it has found no damage. */
function readSegment(
  path: string,
  { owner, number, isLast }: { readonly owner: string; readonly number: number; readonly isLast: boolean },
  visit: (record: Uint8Array) => void,
  damaged: (damage: StorageError) => void,
): SegmentReader | undefined {
  const file = nodeFiles().open(path, "read");
  try {
    const reader = new SegmentReader(file, owner, number);
    const readToDamage = (): StorageError | undefined => {
      try {
        reader.read(visit);
        if (!isLast) reader.requireWhole();
        return undefined;
      } catch (failure) {
        if (!isDamage(failure)) throw failure;
        return failure;
      }
    };
    const damage = readToDamage();
    if (damage === undefined) return reader;
    damaged(damage);
    while (reader.skipDamage() && readToDamage() !== undefined);
    return undefined;
  } finally {
    file.close();
  }
}
