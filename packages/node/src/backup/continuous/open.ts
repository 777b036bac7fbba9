/** Opens a target. Each cluster has a folder of its own in it, so a restored cluster never changes its source. */
import type { BackupConfig } from "../../config/node-config.ts";
import { readSecrets } from "../../config/secret-text.ts";
import { readTextFile } from "../../config/text-file.ts";
import { Archive } from "./archive.ts";
import { BackupError } from "./backup-error.ts";
import { BackupKey } from "./encryption.ts";
import { FolderTarget } from "./folder-target.ts";
import { expectedOf } from "./head.ts";
import { bucketOf, openBucket } from "./s3-target.ts";
import type { Target } from "./target.ts";

/** @param signal ends the requests to a server */
export async function openTarget(config: BackupConfig, signal?: AbortSignal): Promise<Target> {
  const bucket = bucketOf(config.target);
  return bucket === undefined ? new FolderTarget(config.target) : openBucket(bucket, config, signal);
}

export function keysOf({ keyFile }: BackupConfig): readonly BackupKey[] {
  const secrets = keyFile === undefined ? [] : readSecrets(readTextFile(keyFile));
  return secrets.flatMap(({ text, rest }) => [text, ...rest]).map((line) => new BackupKey(line));
}

const archivePattern = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}(\.\d+)?(-[\da-f]{8})?$/;

/** All backups in a target. Rejects with a BackupError. */
export async function archivesIn(config: BackupConfig): Promise<readonly Archive[]> {
  const [target, keys] = [await openTarget(config), keysOf(config)];
  const names = (await target.list("")).filter((name) => archivePattern.test(name)).toSorted();
  return names.map((name) => new Archive(target, name, keys));
}

/**
 * The backups in a target; at least one. Rejects with a BackupError.
 *
 * @param source the name of a backup, or its beginning; by default, all backups
 */
export async function openArchives(config: BackupConfig, source = ""): Promise<readonly [Archive, ...Archive[]]> {
  const all = await archivesIn(config);
  const typed = source.trim().toLowerCase();
  const exact = all.filter(({ name }) => name === typed);
  const [first, ...others] = exact.length > 0 ? exact : all.filter(({ name }) => name.startsWith(typed));
  if (first !== undefined) return [first, ...others];
  if (all.length > 0)
    throw new BackupError(
      `${config.target} has no backup of ${source}; it has ${all.map(({ name }) => name).join(", ")}`,
    );
  const names = await (await openTarget(config)).list("");
  const hint = names.includes("snapshots") ? "name the folder above it" : "name the target that the nodes had";
  throw new BackupError(`${config.target} contains no continuous backup; ${hint}`);
}

/** The backup to restore or verify. Of a cluster that was restored or recovered, that is the generation that has followed all others. */
export async function openArchive(config: BackupConfig, source?: string): Promise<Archive> {
  const archives = await openArchives(config, source);
  const archive = archives.length === 1 ? archives[0] : successorOf(await Promise.all(archives.map(periodOf)), config);
  return archive.expecting(await expectedOf(archive));
}

interface Period {
  readonly archive: Archive;
  /** Undefined if it has no complete snapshot. */
  readonly fromMs: number | undefined;
  /** 0 if it has no files. */
  readonly toMs: number;
}

async function periodOf(archive: Archive): Promise<Period> {
  const snapshots = (await archive.snapshots()).filter(({ isComplete }) => isComplete);
  const toMs = Math.max(snapshots.at(-1)?.atMs ?? 0, (await archive.newestLog())?.last.atMs ?? 0);
  return { archive, fromMs: snapshots[0]?.atMs, toMs };
}

/** Backups that were written at the same time, as by a rehearsal or a clone beside production, each have writes that the other lacks. */
function successorOf(periods: readonly Period[], { target }: BackupConfig): Archive {
  const sorted = periods.toSorted((one, other) => other.toMs - one.toMs);
  const [last, ...others] = sorted;
  const precedes = ({ archive, toMs }: Period): boolean =>
    toMs === 0 ||
    (archive.cluster === last?.archive.cluster &&
      archive.generation < last.archive.generation &&
      toMs <= (last.fromMs ?? 0));
  if (last?.fromMs !== undefined && others.every(precedes)) return last.archive;
  const shown = sorted.map(({ archive, toMs }) =>
    toMs === 0 ? `${archive.name} (empty)` : `${archive.name} (ends ${new Date(toMs).toISOString()})`,
  );
  throw new BackupError(
    `${target} has backups of several clusters, or of copies that ran side by side; see synod backup list, and choose one with --source: ${shown.join(", ")}`,
  );
}
