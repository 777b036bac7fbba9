/** Checks all files of a backup, restores it without keeping the state, and compares the state with a digest that the replicas put into the log. */
import type { LogPoint } from "@synod/replica/internal";
import { RowsReader, rowsStartBytes } from "@synod/rows/internal";
import { lastRecorded } from "../../replay/recorded-digests.ts";
import type { Archive, Catalog } from "./archive.ts";
import { BackupError, BadFile } from "./backup-error.ts";
import { partName } from "./names.ts";
import { dropParts, explainGap, newestFirst, replay, type ReplayOptions } from "./replay.ts";
import { partsOf, readManifest } from "./snapshots.ts";

export interface Verified {
  readonly files: number;
  /** The last state that can be restored. */
  readonly point: LogPoint;
  /** The last digest that the cluster recorded and the backup has, if the restored state has the same. */
  readonly compared: { readonly slot: number; readonly digest: number; readonly nodes: readonly number[] } | undefined;
  /** Each in a sentence. The backup is in order if there are none. */
  readonly problems: readonly string[];
}

type VerifyOptions = Omit<ReplayOptions, "goal" | "catalog" | "recorded" | "write">;

const noDigest =
  "the backup has no digest of this state yet; the cluster records one every 10 seconds, or less often for a large state, so try again; if the cluster is gone, the backup can be restored without a digest";

/** Rejects with a BackupError if the end of the backup cannot be restored. */
export async function verify(archive: Archive, options: VerifyOptions = {}): Promise<Verified> {
  const catalog = await archive.catalog();
  const { files, problems } = await checkFiles(archive, catalog, options);
  const recorded = await lastRecorded(newestFirst(archive, catalog.logs, options));
  const earlier = catalog.snapshots.filter(({ slot, isComplete }) => isComplete && slot < (recorded?.changedAt ?? 0));
  const isReachable = (slot: number): boolean => slot + 1 >= (catalog.logs.at(-1)?.since ?? 0);
  const snapshots = earlier.some(({ slot }) => isReachable(slot)) ? earlier : catalog.snapshots;
  const whole = { ...options, recorded, write: (parts: Iterable<Uint8Array>) => dropParts(parts, options.signal) };
  const replayed = await replay(archive, { ...whole, catalog: { ...catalog, snapshots } }).catch((failure: unknown) => {
    // The newer snapshot may have what the log lacks.
    if (failure instanceof BackupError && snapshots.length < catalog.snapshots.length)
      return replay(archive, { ...whole, catalog });
    throw failure;
  });
  const { comparison } = replayed;
  const problem = comparison === undefined ? noDigest : comparison.difference;
  if (problem !== undefined) problems.push(problem);
  const compared =
    comparison === undefined || problem !== undefined
      ? undefined
      : { slot: comparison.slot, digest: comparison.digest, nodes: comparison.nodes };
  return { files, point: replayed.point, compared, problems: [...new Set([...problems, ...replayed.problems])] };
}

/** Reads all files, also those that only a restore to an earlier time needs. */
export async function checkFiles(archive: Archive, catalog: Catalog, { onProgress, signal }: VerifyOptions) {
  const problems: string[] = [];
  /** Each bad file, with the latest slot from which on a restore needs it. */
  const bad: { readonly message: string; readonly slot: number }[] = [];
  const snapshots = catalog.snapshots.filter(({ isComplete }) => isComplete);
  let through = snapshots[0]?.slot ?? 0;
  const logs = catalog.logs.filter(({ last }) => last.slot > through);
  for (const log of logs) {
    // A gap from a time when the target failed is no damage.
    if (log.first > through + 1 && log.since < log.first) problems.push(await explainGap(archive, through, log));
    through = Math.max(through, log.last.slot);
  }
  let entries = logs.map(({ name, last }) => ({ name, slot: last.slot - 1 }));
  for (const snapshot of snapshots) {
    const { slot } = snapshot;
    try {
      entries = entries.concat(
        partsOf(snapshot, await readManifest(archive, snapshot)).map(({ name }) => ({ name, slot })),
      );
    } catch (failure) {
      if (!(failure instanceof BadFile)) throw failure;
      bad.push({ message: failure.message, slot });
    }
  }
  const firstParts = new Set(snapshots.map(({ folder }) => partName(folder, 0)));
  let count = 0;
  for await (const [{ name, slot }, file] of archive.readEach(entries)) {
    signal?.throwIfAborted();
    if (file instanceof BadFile) bad.push({ message: file.message, slot });
    else if (firstParts.has(name) && lacksRows(file.body))
      bad.push({ message: `${archive.show(name)} begins a snapshot that lacks its rows`, slot });
    onProgress?.(`checking the files: ${++count} of ${entries.length}`);
  }
  // The cluster may have removed its old files meanwhile.
  const kept = bad.length === 0 ? catalog : await archive.catalog();
  const oldest = kept.snapshots.find(({ isComplete }) => isComplete)?.slot ?? 0;
  for (const { message, slot } of bad) if (slot >= oldest) problems.push(message);
  return { files: count + snapshots.length, problems };
}

function lacksRows(firstPart: Uint8Array): boolean {
  const reader = new RowsReader();
  reader.take(firstPart.subarray(0, rowsStartBytes));
  return reader.start?.hasRows === false;
}
