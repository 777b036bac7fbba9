/** Opens a target. Each cluster has a folder of its own in it, so a restored cluster never changes its source. */
import type { BackupConfig } from "../../config/node-config.ts";
import { readSecrets } from "../../config/secret-text.ts";
import { readTextFile } from "../../config/text-file.ts";
import { Archive } from "./archive.ts";
import { BackupError } from "./backup-error.ts";
import { BackupKey } from "./encryption.ts";
import { FolderTarget } from "./folder-target.ts";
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

/**
 * The backups in a target; at least one. Rejects with a BackupError.
 *
 * @param cluster the name of a cluster, or its beginning; by default, all clusters
 */
export async function openArchives(config: BackupConfig, cluster = ""): Promise<readonly [Archive, ...Archive[]]> {
  const target = await openTarget(config);
  const names = (await target.list("")).toSorted();
  const clusters = names.filter((name) => /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}(\.\d+)?$/.test(name));
  const keys = keysOf(config);
  const typed = cluster.trim().toLowerCase();
  const wanted = clusters.includes(typed) ? [typed] : clusters.filter((name) => name.startsWith(typed));
  const [first, ...others] = wanted.map((name) => new Archive(target, name, keys));
  if (first !== undefined) return [first, ...others];
  if (clusters.length > 0)
    throw new BackupError(`${config.target} has no backup of ${cluster}; it has ${clusters.join(", ")}`);
  const hint = names.includes("snapshots") ? "name the folder above it" : "name the target that the nodes had";
  throw new BackupError(`${config.target} contains no continuous backup; ${hint}`);
}

/** The backup of one cluster. The newest is not always the right one: it may be a cluster that began empty by mistake. */
export async function openArchive(config: BackupConfig, cluster?: string): Promise<Archive> {
  const archives = await openArchives(config, cluster);
  if (archives.length === 1) return archives[0];
  const names = archives.map((archive) => archive.name).join(", ");
  throw new BackupError(
    `${config.target} has backups of several clusters; see synod backup list, and choose one with --source: ${names}`,
  );
}
