/** Reads what is left of a log that nobody writes to, without changing any file. */
import { join } from "node:path";
import { isDamage, StorageError } from "./error.ts";
import { nodeFiles } from "./node-files.ts";
import { segmentName, segmentNumber, unfinishedNumber } from "./segment.ts";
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
  for (let number = first; number <= last; number++) {
    try {
      readSegment(join(folder, segmentName(number)), { owner, number, isLast: number === last }, visit, damaged);
    } catch (failure) {
      if (!(failure instanceof StorageError) || failure.reason === "version") throw failure;
      damaged(failure);
    }
  }
}

function readSegment(
  path: string,
  { owner, number, isLast }: { readonly owner: string; readonly number: number; readonly isLast: boolean },
  visit: (record: Uint8Array) => void,
  damaged: (damage: StorageError) => void,
): void {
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
    if (damage === undefined) return;
    damaged(damage);
    while (reader.skipDamage() && readToDamage() !== undefined);
  } finally {
    file.close();
  }
}
