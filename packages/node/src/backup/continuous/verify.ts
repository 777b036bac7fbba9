/** Checks all files of a backup, restores it into memory, and compares the state with a digest that the replicas put into the log. */
import { headersOf, recordsOf, type LogPoint, type Replica } from "@synod/machines/internal";
import { crc32c } from "@synod/wire";
import type { Archive, Catalog } from "./archive.ts";
import { BackupError, BadFile } from "./backup-error.ts";
import { explainGap, replay, type ReplayOptions } from "./replay.ts";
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

/** The digests of the state after a slot. */
interface Recorded {
  readonly slot: number;
  readonly digests: Map<number, number>;
  /** The first later slot with commands. Until then, the state stays the same. */
  readonly changedAt: number;
}

type VerifyOptions = Omit<ReplayOptions, "goal" | "catalog" | "onApplied">;

/** Rejects with a BackupError if the end of the backup cannot be restored. */
export async function verify(archive: Archive, options: VerifyOptions = {}): Promise<Verified> {
  const catalog = await archive.catalog();
  const { files, problems } = await checkFiles(archive, catalog, options);
  const recorded = await lastRecorded(archive, catalog, options);
  const earlier = catalog.snapshots.filter(({ slot, isComplete }) => isComplete && slot < (recorded?.changedAt ?? 0));
  const isReachable = (slot: number): boolean => slot + 1 >= (catalog.logs.at(-1)?.since ?? 0);
  const snapshots = earlier.some(({ slot }) => isReachable(slot)) ? earlier : catalog.snapshots;
  let digest: number | undefined;
  const onApplied = ({ appliedSlot, machine }: Replica): void => {
    if (recorded === undefined || appliedSlot < recorded.slot || appliedSlot >= recorded.changedAt) return;
    if (digest !== undefined) return;
    digest = 0;
    for (const part of machine.snapshot(true)) digest = crc32c(part, 0, part.length, digest);
  };
  const replayed = await replay(archive, { ...options, catalog: { ...catalog, snapshots }, onApplied }).catch(
    (failure: unknown) => {
      // The newer snapshot may have what the log lacks.
      if (failure instanceof BackupError && snapshots.length < catalog.snapshots.length)
        return replay(archive, { ...options, catalog });
      throw failure;
    },
  );
  const reports = [...(recorded?.digests ?? [])];
  const nodes = reports.flatMap(([node, each]) => (each === digest ? node : []));
  const isEqual = 2 * nodes.length > reports.length;
  if (digest === undefined) {
    problems.push(
      "the backup has no digest of this state yet; the cluster records one every 10 seconds, or less often for a large state, so try again; if the cluster is gone, the backup can be restored without a digest",
    );
  } else if (!isEqual) {
    const others = reports.flatMap(([node, each]) => (each === digest ? [] : node)).join(" and ");
    problems.push(
      `after slot ${recorded?.slot}, the restored state differs from that of node ${others}; check that the machines have the same code as on the nodes`,
    );
  }
  const compared =
    recorded !== undefined && digest !== undefined && isEqual ? { slot: recorded.slot, digest, nodes } : undefined;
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
  let count = 0;
  for await (const [{ slot }, file] of archive.readEach(entries)) {
    signal?.throwIfAborted();
    if (file instanceof BadFile) bad.push({ message: file.message, slot });
    onProgress?.(`checking the files: ${++count} of ${entries.length}`);
  }
  // The cluster may have removed its old files meanwhile.
  const kept = bad.length === 0 ? catalog : await archive.catalog();
  const oldest = kept.snapshots.find(({ isComplete }) => isComplete)?.slot ?? 0;
  for (const { message, slot } of bad) if (slot >= oldest) problems.push(message);
  return { files: count + snapshots.length, problems };
}

/** Searches the log from its end, because a digest of a large state takes seconds: only one is computed. */
export async function lastRecorded(
  archive: Archive,
  { logs }: Catalog,
  { signal }: VerifyOptions,
): Promise<Recorded | undefined> {
  let found: Omit<Recorded, "changedAt"> | undefined;
  let changedAt = Infinity;
  let before = Infinity;
  for await (const [log, file] of archive.readEach(logs.toReversed())) {
    signal?.throwIfAborted();
    if (file instanceof BadFile) continue;
    for (const { slot, value } of [...recordsOf(log.first, file.body)].reverse()) {
      if (slot >= before) continue;
      // A slot that is not in the backup may have changed the state.
      if (slot < before - 1 && before - 1 > (found?.slot ?? 0)) changedAt = Math.max(slot, found?.slot ?? 0) + 1;
      if (found !== undefined && slot <= found.slot) return { ...found, changedAt };
      before = slot;
      for (const { kind, check } of headersOf(value)) {
        if (kind === "request" || kind === "due") changedAt = slot;
        if (check?.step !== "digest") continue;
        // A node that replays its log may report an old comparison after a newer one.
        if (found === undefined || check.slot > found.slot) found = { slot: check.slot, digests: new Map() };
        if (check.slot === found.slot) found.digests.set(check.node, check.digest);
      }
    }
  }
  return found && { ...found, changedAt: before > found.slot + 1 ? found.slot + 1 : changedAt };
}
