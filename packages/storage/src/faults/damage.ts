/**
 * Finds places in log and snapshot files where damage can always be told from the torn end that a crash leaves. Tests
 * damage only these places when they expect a node to notice. The last records of a log are not among them: no later
 * record proves that they had been durable.
 */
import { basename, dirname } from "node:path";
import { integer, u32 } from "@synod/wire";
import {
  headerBytes,
  headerChecksum,
  recordChecksum,
  recordHeaderBytes,
  recordSeed,
  segmentNumber,
  unfinishedNumber,
} from "../segment.ts";
import { blockBytes, blockHeaderBytes, headerBytes as snapshotHeaderBytes, snapshotSlot } from "../snapshot-format.ts";
import type { FaultyFiles } from "./faulty-files.ts";

/** The kinds of places. */
export type PlaceKind =
  | "segment-header"
  /** A record of the checkpoint with which a segment begins. */
  | "checkpoint"
  /** A record in a segment that is not the last one. */
  | "older-record"
  /** A record in the last segment. A later record proves that this one had been durable. */
  | "covered-record"
  | "snapshot-header"
  | "snapshot-block";

/** A range of bytes. If any of them is damaged, the next start reads it and must report it. */
export interface Place {
  readonly kind: PlaceKind;
  readonly path: string;
  readonly at: number;
  readonly sizeBytes: number;
}

interface DurableFile {
  readonly path: string;
  readonly stored: Uint8Array;
}

/**
 * All places in all logs and in the newest snapshots, as they are on stable storage now. Removed files are left out,
 * although their names may reappear after a power failure.
 */
export function damagePlaces(files: FaultyFiles): readonly Place[] {
  const damaged = new Set(files.damagedFiles());
  const places: Place[] = [];
  for (const [folder, durable] of byFolder(files.durableFiles())) {
    const names = new Set(files.names(folder));
    const inFolder = durable.filter(({ path }) => names.has(basename(path)));
    const last = latest(inFolder, segmentNumber);
    const newest = latest(inFolder, snapshotSlot);
    for (const file of inFolder) {
      // In a file that is already damaged, the positions of the records are unknown.
      if (damaged.has(file.path)) continue;
      if (segmentNumber(basename(file.path)) !== undefined) places.push(...segmentPlaces(file, file === last));
      if (file === newest) places.push(...snapshotPlaces(file));
    }
  }
  return places;
}

/**
 * The segments whose loss is always noticed: the segments of all logs that have more than one. If a whole log is lost,
 * the node notices, because it knows that it had one. A crash may leave a new segment without a marker behind it. Its
 * loss goes unnoticed, but it has no records of its own yet.
 */
export function losableSegments(files: FaultyFiles): readonly string[] {
  return [...byFolder(files.durableFiles())].flatMap(([folder, durable]) => {
    const names = new Set(files.names(folder));
    const paths = durable.map(({ path }) => path).filter((path) => names.has(basename(path)));
    const segments = paths.filter((path) => segmentNumber(basename(path)) !== undefined);
    const highest = Math.max(
      ...paths.map((path) => basename(path)).map((name) => segmentNumber(name) ?? unfinishedNumber(name) ?? 0),
    );
    return segments.length > 1 ? segments.filter((path) => segmentNumber(basename(path)) !== highest) : [];
  });
}

/**
 * The damaged or lost files that a start has to read: all segments of a log, and the newest snapshot. If there are any,
 * nothing may start in that folder.
 *
 * @param began for a start that found damage and continued without older segments or snapshots: the slot of the
 *   snapshot that it began with, or 0
 */
export function standingDamage(files: FaultyFiles, folder: string, began?: number): readonly string[] {
  return [...files.damagedFiles()].filter((path) => {
    if (!path.startsWith(`${folder}/`)) return false;
    const slot = snapshotSlot(basename(path));
    const names = files.names(dirname(path));
    const segment = segmentNumber(basename(path));
    if (segment !== undefined) {
      const isOlder = names.includes(basename(path)) && names.some((name) => (segmentNumber(name) ?? 0) > segment);
      return began === undefined || !isOlder;
    }
    if (slot === undefined) return false;
    return began === undefined ? names.every((name) => (snapshotSlot(name) ?? 0) <= slot) : slot === began;
  });
}

function byFolder(files: Iterable<DurableFile>): ReadonlyMap<string, readonly DurableFile[]> {
  const folders = new Map<string, DurableFile[]>();
  for (const file of files) {
    const folder = dirname(file.path);
    const inFolder = folders.get(folder);
    if (inFolder === undefined) folders.set(folder, [file]);
    else inFolder.push(file);
  }
  return folders;
}

/** The file with the highest number in its name, as `numberOf` reads it. */
function latest(
  files: readonly DurableFile[],
  numberOf: (name: string) => number | undefined,
): DurableFile | undefined {
  let found: DurableFile | undefined;
  let highest = -1;
  for (const file of files) {
    const number = numberOf(basename(file.path)) ?? -1;
    if (number > highest) {
      found = file;
      highest = number;
    }
  }
  return found;
}

function segmentPlaces({ path, stored }: DurableFile, isLast: boolean): readonly Place[] {
  const bornBytes = integer(stored, 20);
  const records: { readonly at: number; readonly sizeBytes: number }[] = [];
  /** A record says that all bytes before this one had been durable. */
  let coveredBytes = bornBytes;
  for (let at = headerBytes; at + recordHeaderBytes <= stored.length;) {
    const length = u32(stored, at + 4);
    const sizeBytes = recordHeaderBytes + length;
    if (at + sizeBytes > stored.length) break;
    // Behind the last whole record, there is only a partial record that a crash left. It proves nothing.
    if (recordChecksum(stored, at, length, recordSeed(headerChecksum(stored), at)) !== u32(stored, at)) break;
    records.push({ at, sizeBytes });
    coveredBytes = Math.max(coveredBytes, at - u32(stored, at + 8));
    at += sizeBytes;
  }
  const places: Place[] = [{ kind: "segment-header", path, at: 0, sizeBytes: headerBytes }];
  for (const { at, sizeBytes } of records) {
    if (isLast && at >= coveredBytes) break;
    const kind = at < bornBytes ? "checkpoint" : isLast ? "covered-record" : "older-record";
    places.push({ kind, path, at, sizeBytes });
  }
  return places;
}

function snapshotPlaces({ path, stored }: DurableFile): readonly Place[] {
  const places: Place[] = [{ kind: "snapshot-header", path, at: 0, sizeBytes: snapshotHeaderBytes }];
  for (let at = snapshotHeaderBytes; at < stored.length; at += blockHeaderBytes + blockBytes) {
    const sizeBytes = Math.min(blockHeaderBytes + blockBytes, stored.length - at);
    places.push({ kind: "snapshot-block", path, at, sizeBytes });
  }
  return places;
}
