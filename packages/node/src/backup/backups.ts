/**
 * Serves backups to clients. The learner of this node writes a snapshot, and the client requests one part after the
 * other, at its own speed.
 */
import { splitMemberships } from "@synod/driver/internal";
import { splitRows, withChangedRest } from "@synod/rows/internal";
import { openNewestSnapshot, type SnapshotFile } from "@synod/storage/internal";
import { randomInt } from "node:crypto";
import { clearTimeout, setTimeout } from "node:timers";
import { encodeBackup, partBytes, type About } from "./backup-file.ts";

export interface BackupsOptions {
  readonly about: Omit<About, "slot">;
  /** The folder of the learner's snapshots. */
  readonly folder: string;
  /** Whether the snapshots also contain the members of the cluster. */
  readonly hasMemberships: boolean;
  /** Makes the learner write a snapshot of everything applied so far, with all rows. */
  readonly makeSnapshot: () => Promise<void>;
}

interface Open {
  readonly file: SnapshotFile;
  readonly parts: Iterator<Uint8Array>;
  readonly forgotten: NodeJS.Timeout;
}

/**
 * The largest number of backups at a time. Each keeps a snapshot file open, which uses space on the disk even after a
 * newer snapshot has replaced it.
 */
const mostOpen = 4;
/** A backup ends when the client has requested nothing for this long, in milliseconds. */
const patienceMs = 60_000;

export class Backups {
  readonly #options: BackupsOptions;
  readonly #open = new Map<number, Open>();
  /** The number of backups that wait for their snapshot. */
  #waiting = 0;
  /** Begins at a random number, so that a client from before a restart does not take the parts of another one. */
  #last = randomInt(2 ** 47);

  constructor(options: BackupsOptions) {
    this.#options = options;
  }

  /**
   * Answers a request for a new backup with its number, and a request for more of a backup with the next bytes in
   * base64, or null at the end. Rejects with the reason if there is no backup.
   *
   * @param isCancelled whether the client wants no more of it
   */
  async answer(backup: unknown, isCancelled = false): Promise<number | string | null> {
    if (backup === undefined) return this.#begin();
    const bytes = isCancelled ? void this.#end(Number(backup)) : this.#next(Number(backup));
    return bytes === undefined ? null : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("base64");
  }

  /** Begins a backup with everything that the learner has applied so far. */
  async #begin(): Promise<number> {
    const { about, folder, hasMemberships, makeSnapshot } = this.#options;
    if (this.#open.size + this.#waiting >= mostOpen)
      throw new Error(`clients are already taking ${mostOpen} backups from this node: try again later`);
    this.#waiting += 1;
    try {
      await makeSnapshot();
    } finally {
      this.#waiting -= 1;
    }
    const file = openWithRows(folder);
    if (file === undefined) throw new Error("the cluster is still empty, so there is nothing to back up");
    this.#last += 1;
    const backup = this.#last;
    const parts = encodeBackup({ ...about, slot: file.info.slot }, stateOf(file, hasMemberships));
    this.#open.set(backup, { file, parts, forgotten: setTimeout(() => this.#end(backup), patienceMs).unref() });
    return backup;
  }

  #next(backup: number): Uint8Array | undefined {
    const open = this.#open.get(backup);
    if (open === undefined)
      throw new Error(
        "the backup was cancelled, because the client paused for too long or the node restarted; start again",
      );
    open.forgotten.refresh();
    try {
      const part = open.parts.next();
      if (part.done !== true) return part.value;
    } catch (failure) {
      this.#end(backup);
      throw failure;
    }
    this.#end(backup);
    return undefined;
  }

  close(): void {
    for (const backup of this.#open.keys()) this.#end(backup);
  }

  #end(backup: number): void {
    const open = this.#open.get(backup);
    this.#open.delete(backup);
    clearTimeout(open?.forgotten);
    open?.file.close();
  }
}

/** The file is read only when the first part is requested. So it is closed even if a part is damaged. */
function* stateOf(file: SnapshotFile, hasMemberships: boolean): Generator<Uint8Array, undefined> {
  return yield* withChangedRest(partsOf(file), (rest) => (hasMemberships ? splitMemberships(rest).parts : rest));
}

/** The newest snapshot; undefined if there is none. @throws Error if it lacks its rows; StorageError */
export function openWithRows(folder: string): SnapshotFile | undefined {
  const file = openNewestSnapshot(folder);
  try {
    if (file === undefined || splitRows(partsOf(file)).hasRows) return file;
    throw new Error("the snapshot for the backup was replaced before it could be read; try again");
  } catch (failure) {
    file?.close();
    throw failure;
  }
}

export function* partsOf(file: SnapshotFile): Generator<Uint8Array, undefined> {
  for (let at = 0; at < file.info.sizeBytes; at += partBytes) yield file.read(at, partBytes);
  return undefined;
}
