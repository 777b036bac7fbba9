/** Finds the members at the end of a backup. A restore to an earlier time needs them too, because removed nodes are gone for good. */
import { splitMemberships } from "@synod/driver/internal";
import { majority, membershipOf, Memberships, type Membership } from "@synod/protocol/internal";
import { recordsOf } from "@synod/replica/internal";
import { RowsReader } from "@synod/rows/internal";
import { DecodeError } from "@synod/wire";
import type { Archive } from "./archive.ts";
import { BadFile } from "./backup-error.ts";
import type { SnapshotEntry } from "./names.ts";
import { partsOf, readManifest } from "./snapshots.ts";
import { logsAfter } from "./spans.ts";

/** The backup does not name the first members, so this stands for them. */
const unchanged = Memberships.first(membershipOf([1], majority(1)), 1);

/** Undefined if the members have never changed. Damaged files are left out: the restore reports those that it needs. */
export async function lastMembership(archive: Archive, signal?: AbortSignal): Promise<Membership | undefined> {
  const catalog = await archive.catalog();
  for (const snapshot of catalog.snapshots.filter(({ isComplete }) => isComplete).toReversed()) {
    let history = await historyIn(archive, snapshot, signal);
    if (history === undefined) continue;
    for await (const [log, file] of archive.readEach(logsAfter(catalog.logs, snapshot.slot))) {
      signal?.throwIfAborted();
      if (file instanceof BadFile) continue;
      for (const { slot, value } of recordsOf(log.first, file.body)) history = history.chosen(slot, value);
    }
    const { membership } = history.latest;
    return membership.number === 0 ? undefined : membership;
  }
  return undefined;
}

async function historyIn(
  archive: Archive,
  snapshot: SnapshotEntry,
  signal?: AbortSignal,
): Promise<Memberships | undefined> {
  try {
    const reader = new RowsReader();
    const rest: Uint8Array[] = [];
    // The history follows the rows, and may reach into the next part.
    for await (const [, part] of archive.readEach(partsOf(snapshot, await readManifest(archive, snapshot)))) {
      signal?.throwIfAborted();
      if (part instanceof BadFile) throw part;
      const taken = reader.take(part.body);
      if (taken.rest !== undefined && rest.push(taken.rest) === 2) break;
    }
    return unchanged.from(splitMemberships(rest).memberships);
  } catch (failure) {
    if (!(failure instanceof BadFile || failure instanceof DecodeError)) throw failure;
    return undefined;
  }
}
