/**
 * Keeps a node from continuing the log of another cluster with the same name, such as the one that ran before all nodes were started
 * again from empty folders. A restore would mix the two.
 */
import { recordsOf, type LogRecords } from "@synod/machines/internal";
import { readIfThere, writeWholeFile } from "@synod/storage";
import { join } from "node:path";
import type { Archive } from "./archive.ts";
import { BackupError } from "./backup-error.ts";
import type { LogEntry } from "./names.ts";

type Records = Pick<LogRecords, "first" | "bytes">;

/** Names the file that differed, because the node keeps its values only for a while. */
const noteName = "other-backup.txt";

export const otherClusterRemedy = "restore that backup, or give this cluster another target";

/**
 * Compares the newest file of a backup with the node's own values. Rejects with a BackupError if they differ.
 *
 * @param own the node's records from the first slot of that file on, as far as it still has them
 * @param data the node's data folder
 */
export async function requireOwnLog(
  archive: Archive,
  newest: LogEntry,
  own: Records | undefined,
  data: string,
): Promise<void> {
  const [note, file] = [join(data, noteName), archive.show(newest.name)];
  if (readIfThere(note) !== file) {
    if (own === undefined || own.first > newest.last.slot) return;
    // A file that is damaged, has another key or may not be read must not stop the backup.
    const [read] = await Promise.allSettled([archive.read(newest.name)]);
    if (read.status === "rejected" || !differ(own, { first: newest.first, bytes: read.value.body })) return;
    writeWholeFile(note, file);
  }
  throw new BackupError(`${archive.show()} has the log of another cluster with the same name: ${otherClusterRemedy}`);
}

function differ(one: Records, other: Records): boolean {
  const values = new Map(Array.from(recordsOf(one.first, one.bytes), ({ slot, value }) => [slot, value]));
  return [...recordsOf(other.first, other.bytes)].some(
    ({ slot, value }) => Buffer.compare(values.get(slot) ?? value, value) !== 0,
  );
}
