/**
 * Keeps a node from continuing the log of another cluster with the same name, such as the one that ran before all nodes were started
 * again from empty folders. A restore would mix the two.
 */
import { recordsOf, type LogRecords } from "@synod/machines/internal";
import { errorCode } from "@synod/storage";
import type { Archive } from "./archive.ts";
import { BackupError, BadFile } from "./backup-error.ts";
import type { LogEntry } from "./names.ts";

type Records = Pick<LogRecords, "first" | "bytes">;

/** This file of the target names the log file that differed. It is for later leaders, which may no longer have these slots. */
const noteName = "other-cluster";

export const otherClusterRemedy = "restore that backup, or give this cluster another target";

/**
 * Compares the newest file of a backup with the node's own values. Rejects with a BackupError if they differ.
 *
 * @param own the node's records from the first slot of that file on, as far as it still has them
 */
export async function requireOwnLog(archive: Archive, newest: LogEntry, own: Records | undefined): Promise<void> {
  const canCompare = own !== undefined && own.first <= newest.last.slot;
  const bytes = canCompare ? await readIfPossible(archive, newest.name) : undefined;
  if (own !== undefined && bytes !== undefined && !differ(own, { first: newest.first, bytes })) return;
  const isNoted = new TextDecoder().decode(await readIfPossible(archive, noteName)) === newest.name;
  if (!isNoted && bytes === undefined) return;
  if (!isNoted) await archive.write(noteName, Buffer.from(newest.name));
  throw new BackupError(`${archive.show()} has the log of another cluster with the same name: ${otherClusterRemedy}`);
}

/**
 * A file that is missing, is damaged, has another key or may not be read must not stop the backup. But a target that fails
 * for a while does, because it hides the difference.
 */
async function readIfPossible(archive: Archive, name: string): Promise<Uint8Array | undefined> {
  try {
    return (await archive.read(name)).body;
  } catch (failure) {
    const { cause } = Object(failure);
    const isForbidden = Object(cause).status === 403 || ["EACCES", "EPERM"].includes(errorCode(cause) ?? "");
    if (failure instanceof BadFile || cause === undefined || isForbidden) return undefined;
    throw failure;
  }
}

function differ(one: Records, other: Records): boolean {
  const values = new Map(Array.from(recordsOf(one.first, one.bytes), ({ slot, value }) => [slot, value]));
  return [...recordsOf(other.first, other.bytes)].some(
    ({ slot, value }) => Buffer.compare(values.get(slot) ?? value, value) !== 0,
  );
}
