/**
 * The names of a cluster's files in a backup. They alone say which states can be restored.
 *
 *     snapshots/POINT/N.part              the parts of a snapshot
 *     snapshots/POINT.snapshot            written last: the snapshot is complete
 *     log/SLOT/FIRST-POINT-sSINCE.log     the slots from FIRST to that of POINT, in folders of successive files
 *
 *     POINT is SLOT-TIME-rREVISION
 */
import type { LogPoint } from "@synod/machines/internal";

/** The state contains no write after the time and the revision, which may be a little later than the slot. */
export interface SnapshotEntry extends LogPoint {
  /** The folder of its parts. */
  readonly folder: string;
  readonly isComplete: boolean;
}

export interface LogEntry {
  readonly name: string;
  readonly first: number;
  readonly last: LogPoint;
  /** The nodes have written all slots from this one on. Slots before it may have been dropped while the target failed. */
  readonly since: number;
}

const padded = (slot: number): string => String(slot).padStart(16, "0");

function pointName({ slot, atMs, revision }: LogPoint): string {
  return `${padded(slot)}-${new Date(atMs).toISOString().replaceAll(/[-:]/g, "")}-r${revision}`;
}

function readPoint(name: string): LogPoint | undefined {
  const [, slot, time = "", revision] = /^(\d{16})-(\d{8}T\d{6}\.\d{3}Z)-r(\d{1,16})$/.exec(name) ?? [];
  const atMs = Date.parse(time.replace(/^(....)(..)(..)T(..)(..)/, "$1-$2-$3T$4:$5:"));
  return Number.isNaN(atMs) ? undefined : { slot: Number(slot), revision: Number(revision), atMs };
}

export const snapshotFolder = (point: LogPoint): string => `snapshots/${pointName(point)}`;
export const manifestName = (folder: string): string => `${folder}.snapshot`;
export const partName = (folder: string, index: number): string => `${folder}/${String(index).padStart(6, "0")}.part`;
export const isPartName = (name: string): boolean => /\/\d+\.part$/.test(name);
export const logFolder = (first: number): string => `log/${padded(first)}`;

export function logName(folder: string, { first, last, since }: Omit<LogEntry, "name">): string {
  return `${folder}/${padded(first)}-${pointName(last)}-s${since}.log`;
}

/** From the oldest to the newest. Like the next functions, this ignores files that Synod has not written. */
export function snapshotsAmong(names: readonly string[]): readonly SnapshotEntry[] {
  const found = new Set(names);
  return [...new Set(names.map((name) => name.replace(/\.snapshot$/, "")))].sort().flatMap((name) => {
    const point = readPoint(name);
    return point === undefined
      ? []
      : { ...point, folder: `snapshots/${name}`, isComplete: found.has(manifestName(name)) };
  });
}

/** The slots after which the folders of the log are named, in order. */
export function logFoldersAmong(names: readonly string[]): readonly number[] {
  return names
    .filter((name) => /^\d{16}$/.test(name))
    .sort()
    .map(Number);
}

export function logsAmong(folder: string, names: readonly string[]): readonly LogEntry[] {
  return names.toSorted().flatMap((name) => {
    const [, first, point = "", since] = /^(\d{16})-(.*)-s(\d{1,16})\.log$/.exec(name) ?? [];
    const last = readPoint(point);
    return last === undefined ? [] : { name: `${folder}/${name}`, first: Number(first), last, since: Number(since) };
  });
}
