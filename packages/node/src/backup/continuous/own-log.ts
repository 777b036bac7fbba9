/**
 * Keeps a node from continuing the log of another cluster with the same name, such as the one that ran before all nodes were started
 * again from empty folders. A restore would mix the two.
 */
import { mayPass } from "@synod/actors/internal";
import { recordsOf, type LogRecords } from "@synod/machines/internal";
import { errorMessage } from "@synod/storage";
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
  const compare = async (): Promise<boolean | undefined> => {
    if (own === undefined || own.first > newest.last.slot) return undefined;
    const bytes = await readIfPossible(archive, newest.name);
    return bytes && !differ(own, { first: newest.first, bytes });
  };
  let isOwn = await compare();
  if (isOwn === true) return;
  // This rejects while the whole target fails. So a file counts as unreadable only if it fails before and after an answer.
  const hasNote = await archive.has(noteName);
  isOwn ??= await compare();
  if (isOwn === true) return;
  const isNoted = hasNote && (await noteIn(archive)) === newest.name;
  if (!isNoted && isOwn === undefined) return;
  if (!isNoted) await archive.write(noteName, Buffer.from(newest.name));
  throw new BackupError(`${archive.show()} has the log of another cluster with the same name: ${otherClusterRemedy}`);
}

/** A file that is missing, is damaged, has another key or may not be read must not stop the backup. A disk that fails does. */
async function readIfPossible(archive: Archive, name: string): Promise<Uint8Array | undefined> {
  const [read] = await Promise.allSettled([archive.read(name)]);
  if (read.status === "fulfilled") return read.value.body;
  const why = errorMessage(read.reason);
  if (!mayPass(why)) return undefined;
  throw new BackupError(`${why}; if only this file stays unreadable, remove it`, { cause: read.reason });
}

/** Rejects if the target fails. A note that is damaged or has another key says nothing. */
async function noteIn(archive: Archive): Promise<string | undefined> {
  try {
    return new TextDecoder().decode((await archive.read(noteName)).body);
  } catch (failure) {
    if (failure instanceof BadFile || Object(failure).cause === undefined) return undefined;
    throw failure;
  }
}

function differ(one: Records, other: Records): boolean {
  const values = new Map(Array.from(recordsOf(one.first, one.bytes), ({ slot, value }) => [slot, value]));
  return [...recordsOf(other.first, other.bytes)].some(
    ({ slot, value }) => Buffer.compare(values.get(slot) ?? value, value) !== 0,
  );
}
