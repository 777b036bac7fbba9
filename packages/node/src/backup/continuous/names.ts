/**
 * The names of a cluster's files in a backup. They alone say which states can be restored.
 *
 *     snapshots/POINT/N.part                  the parts of a snapshot
 *     snapshots/POINT.snapshot                written last: the snapshot is complete
 *     log/SLOT/FIRST-POINT-sSINCE-LINK.log    the slots from FIRST to that of POINT, in folders of successive files
 *     heads/SLOT/NUMBER-ID.head               names the newest file of the log, which is in log/SLOT
 *
 *     POINT is SLOT-TIME-rREVISION
 *     LINK is PARENT-ID: the random id of the file before, and its own
 */
import type { LogPoint } from "@synod/replica/internal";
import { randomBytes } from "node:crypto";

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
  /** Undefined in a backup without a head. */
  readonly link?: { readonly parent: string; readonly id: string } | undefined;
}

/** The head of an earlier release, which wrote this name again and again. */
export const earlierHeadName = "head";
export const headFolder = (first: number): string => `heads/${padded(first)}`;
export const isHeadName = (name: string): boolean => /\/\d{16}-[\da-f]+\.head$/.test(name);

/** A new name for the head that names this file of the log. It sorts after the head that it replaces. */
export function headName(log: LogEntry, replaced = ""): string {
  const number = Number(/\/(\d{16})-/.exec(replaced)?.[1] ?? 0) + 1;
  return `${headFolder(Number(log.name.split("/")[1]))}/${padded(number)}-${randomBytes(6).toString("hex")}.head`;
}

/** The link of the file that follows this one. */
export function linkAfter(previous: LogEntry | undefined): LogEntry["link"] {
  return { parent: previous?.link?.id ?? "0", id: randomBytes(6).toString("hex") };
}

const logPattern = /^(\d{16})-(.*)-s(\d{1,16})(?:-([\da-f]+)-([\da-f]+))?\.log$/;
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

export function logName(folder: string, { first, last, since, link }: Omit<LogEntry, "name">): string {
  return `${folder}/${padded(first)}-${pointName(last)}-s${since}${link ? `-${link.parent}-${link.id}` : ""}.log`;
}

/** The last slot in a file of the log or of a snapshot. */
export function lastSlotIn(name: string): number {
  return Number(/(\d{16})-\d{8}T/.exec(name)?.[1] ?? Infinity);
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
    const [, first, point = "", since, parent = "", id] = logPattern.exec(name) ?? [];
    const last = readPoint(point);
    const link = id === undefined ? undefined : { parent, id };
    if (last === undefined) return [];
    return { name: `${folder}/${name}`, first: Number(first), last, since: Number(since), link };
  });
}

/**
 * The files of one history, in order: the newest, its parent, and so on. Two writers that began at the same time leave files beside this
 * chain, and those may come from a copy of the cluster. So none of them takes the place of a missing file.
 */
export function chainAmong(logs: readonly LogEntry[]): readonly LogEntry[] {
  const ids = new Set(logs.map(({ link }) => link?.id));
  let child: LogEntry | undefined;
  const chain = logs
    .toSorted((one, other) => other.last.slot - one.last.slot)
    .filter((log) => {
      if (log.link === undefined) return true;
      const parent = child?.link?.parent;
      const isNext =
        child === undefined || (ids.has(parent) ? log.link.id === parent : log.last.slot < child.first - 1);
      if (isNext) child = log;
      return isNext;
    });
  return chain.sort((one, other) => one.first - other.first);
}
