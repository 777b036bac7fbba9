/** Restores a state of a continuous backup into a backup file. The data folders are written from that, when its memory is free again. */
import { errorMessage, lockFolder, nodeFiles } from "@synod/storage/internal";
import { randomUUID } from "node:crypto";
import { readdir, rm } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { foldersOf, withoutRemoved, type Target } from "./target.ts";
import type { Archive } from "../backup/continuous/archive.ts";
import { BackupError } from "../backup/continuous/backup-error.ts";
import { lastMembership } from "../backup/continuous/last-membership.ts";
import { dropParts, replay, type Replayed, type ReplayOptions } from "../backup/continuous/replay.ts";
import { spansOf } from "../backup/continuous/spans.ts";

export interface Restoring extends Omit<ReplayOptions, "catalog" | "temporary" | "recorded" | "write"> {
  /** The nodes to restore, and their cluster; undefined if only `output` is written. */
  readonly named: Target | undefined;
  readonly cluster: string | undefined;
  /** Whether to leave out the nodes that had been removed from the cluster. */
  readonly dropsRemoved: boolean;
  /** By default a file in the first data folder, which the caller removes with `removeState`. */
  readonly output: string | undefined;
  /** Undefined for a dry run. */
  readonly write: ((file: string, parts: Iterable<Uint8Array>) => Promise<unknown>) | undefined;
}

export interface Restored extends Pick<Replayed, "point" | "problems" | "warnings"> {
  readonly target: Target | undefined;
  readonly file: string;
  /** The end of the backup. */
  readonly end: Replayed["point"];
  /** Warnings of files of earlier restores that could not be removed. */
  readonly unremoved: readonly string[];
  /** The new cluster must begin above these. */
  readonly used: { readonly latestGeneration: number; readonly highestRevision: number };
}

/** Rejects with a BackupError. @param all the backups in the same target */
export async function restoreState(archive: Archive, all: readonly Archive[], restoring: Restoring): Promise<Restored> {
  const { named, cluster, output, write, signal } = restoring;
  const catalog = await archive.catalog();
  const dropsRemoved = restoring.dropsRemoved && cluster === archive.cluster;
  const members = dropsRemoved ? await lastMembership(newestOf(archive, all), signal) : undefined;
  // A copy of the folder from before a replacement lacks the new node, and still needs the old one.
  const target =
    named && members?.members.every((node) => hasNode(named, node)) ? withoutRemoved(named, members) : named;
  // The data folder is not locked yet, so another restore may write there too. The earlier one then fails.
  const file = resolve(output ?? join((target && foldersOf(target)[0]) ?? "", `restored-state-${randomUUID()}`));
  const temporary = write && makeFolder(dirname(file), output === undefined);
  const unremoved = temporary === undefined || output !== undefined ? [] : await removeEarlierStates(temporary);
  const writeState = (parts: Iterable<Uint8Array>): Promise<unknown> => {
    restoring.onProgress?.(write === undefined ? "checking the state" : "writing the state");
    return write?.(file, parts) ?? dropParts(parts, signal);
  };
  const { point, problems, warnings } = await replay(archive, { ...restoring, catalog, temporary, write: writeState });
  const related = all.filter((each) => [archive.cluster, cluster].includes(each.cluster));
  const latestGeneration = Math.max(...related.map(({ generation }) => generation));
  const used = { latestGeneration, highestRevision: await highestRevisionOf(related) };
  return { target, file, unremoved, point, end: spansOf(catalog).at(-1)?.to ?? point, problems, warnings, used };
}

function makeFolder(path: string, isOfNode: boolean): string {
  try {
    nodeFiles().createFolder(path);
    // The state could fill the disk of a node that still runs there.
    if (isOfNode) lockFolder(path).release();
    return path;
  } catch (cause) {
    throw new BackupError(errorMessage(cause), { cause });
  }
}

async function highestRevisionOf(archives: readonly Archive[]): Promise<number> {
  const ends = archives.map(async (each) => [(await each.newestLog())?.last, await each.newestSnapshot()]);
  return Math.max(0, ...(await Promise.all(ends)).flat().flatMap((end) => [end?.revision ?? 0, end?.slot ?? 0]));
}

/** The members may have changed after the cluster was restored or recovered. */
function newestOf(archive: Archive, all: readonly Archive[]): Archive {
  const own = all.filter(({ cluster }) => cluster === archive.cluster);
  return own.reduce((newest, each) => (each.generation > newest.generation ? each : newest), archive);
}

function hasNode(target: Target, wanted: number): boolean {
  return "nodes" in target && target.nodes.some(({ node }) => node === wanted);
}

/** A restore that was killed has left its file, or the unfinished one of `writeBackup`. It takes the room that the next one needs. */
async function removeEarlierStates(folder: string): Promise<readonly string[]> {
  const names = await readdir(folder).catch((cause: unknown) => {
    throw new BackupError(`${folder} cannot be read: ${errorMessage(cause)}`, { cause });
  });
  const states = names.filter((name) => /^restored-state-[\da-f-]{36}(\.[\da-f-]{36}\.new)?$/.test(name));
  return (await Promise.all(states.map((name) => removeState(join(folder, name))))).flat();
}

/** Resolves with a warning if the file stays. */
export function removeState(path: string): Promise<readonly string[]> {
  return rm(path, { force: true }).then(
    () => [],
    (cause: unknown) => [
      `${path} is no longer needed, but cannot be removed (${errorMessage(cause)}); remove it by hand`,
    ],
  );
}
