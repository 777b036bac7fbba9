/** Opens a target. Each cluster has a folder of its own in it, so a restored cluster never changes its source. */
import type { BackupConfig } from "../../config/node-config.ts";
import { readSecrets } from "../../config/secret-text.ts";
import { readTextFile } from "../../config/text-file.ts";
import { Archive } from "./archive.ts";
import { BackupError } from "./backup-error.ts";
import { BackupKey } from "./encryption.ts";
import { FolderTarget } from "./folder-target.ts";
import { expectedOf } from "./head.ts";
import { follows, periodOf, type Period } from "./periods.ts";
import type { Goal } from "./replay.ts";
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
  return archivesOf(await openTarget(config), keysOf(config));
}

export async function archivesOf(target: Target, keys: readonly BackupKey[]): Promise<readonly Archive[]> {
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

/** The backup to restore or verify. Of a cluster that was restored or recovered, that is the latest generation that begins before the goal. */
export async function openArchive(config: BackupConfig, source?: string, goal: Goal = {}): Promise<Archive> {
  const archives = await openArchives(config, source);
  const archive = archives.length === 1 ? archives[0] : choose(await Promise.all(archives.map(periodOf)), goal, config);
  return archive.expecting(await expectedOf(archive));
}

function choose(periods: readonly Period[], goal: Goal, { target }: BackupConfig): Archive {
  const { atMs = Infinity, revision = Infinity } = goal;
  const sorted = periods.toSorted((one, other) => other.toMs - one.toMs);
  const written = sorted.filter(({ toMs }) => toMs > 0);
  const begun = written.findIndex(
    ({ first }) => first === undefined || (first.atMs <= atMs && first.revision <= revision),
  );
  const [chosen, ...earlier] = written.slice(begun);
  const isPlain = (one: Period): boolean =>
    earlier.every((each) => follows(one, each)) && written.slice(0, begun).every((each) => follows(each, one));
  if (chosen !== undefined && isPlain(chosen)) return chosen.archive;
  const shown = sorted.map(({ archive, toMs }) =>
    toMs === 0 ? `${archive.name} (empty)` : `${archive.name} (ends ${new Date(toMs).toISOString()})`,
  );
  throw new BackupError(
    `${target} has backups of several clusters, or of copies that ran side by side; see synod backup list, and choose one with --source: ${shown.join(", ")}`,
  );
}
