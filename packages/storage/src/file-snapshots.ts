/**
 * Durable snapshots, stored as files in a folder. Only the newest one counts.
 *
 * A snapshot is written under a temporary name, synced, and renamed. So every file with the name of a snapshot was
 * complete once.
 */
import { statSync } from "node:fs";
import { join } from "node:path";
import { StorageError } from "./error.ts";
import { heldSuffix, writeWhole, type FileLayer, type OpenFile } from "./files.ts";
import { notBytes } from "./arguments.ts";
import { nodeFiles } from "./node-files.ts";
import { setU32 } from "@synod/wire";
import {
  blockBytes,
  blockChecksum,
  blockHeaderBytes,
  blockOffset,
  encodeHeader,
  isUnfinished,
  snapshotName,
  snapshotSlot,
  unfinishedName,
} from "./snapshot-format.ts";
import { SnapshotFile } from "./snapshot-file.ts";
import type { SnapshotInfo, SnapshotStore, SnapshotWriter } from "./snapshots.ts";

export class FileSnapshots implements SnapshotStore {
  readonly #folder: string;
  readonly #files: FileLayer;
  /** The slot of the newest snapshot, taken from its file name; undefined when there is none. */
  #newest: number | undefined;
  /** The slots of damaged snapshots. */
  readonly #damaged = new Set<number>();
  #open: SnapshotFile | undefined;
  #writer: SnapshotWriter | undefined;

  /**
   * Opens the folder, creating it if necessary, and removes snapshots that a crash left unfinished.
   *
   * @param files by default, files that sync in the background, so that a learner continues while a snapshot becomes
   * durable
   * @throws StorageError
   */
  constructor(folder: string, files: FileLayer = nodeFiles({ sync: "later" })) {
    this.#folder = folder;
    this.#files = files;
    files.createFolder(folder);
    const names = files.list(folder);
    for (const name of names) if (isUnfinished(name) || name.endsWith(heldSuffix)) files.remove(join(folder, name));
    this.#newest = this.#newestOf(names);
    // The newest snapshot may have been renamed just before a crash. Its name must be durable before a role relies on
    // it.
    files.syncFolder(folder);
  }

  latest(): SnapshotInfo | undefined {
    return this.#openNewest()?.info;
  }

  read(slot: number, offset: number, sizeBytes: number): Uint8Array | undefined {
    return slot === this.#newest ? this.#openNewest()?.read(offset, sizeBytes) : undefined;
  }

  passOver(): void {
    if (this.#newest !== undefined) this.#damaged.add(this.#newest);
    this.#forget();
    this.#newest = this.#newestOf(this.#files.list(this.#folder));
  }

  begin(slot: number): SnapshotWriter {
    if (!Number.isSafeInteger(slot) || slot < (this.#newest ?? 0)) {
      throw new RangeError(`slot: expected at least ${this.#newest ?? 0}, got ${slot}`);
    }
    if (this.#writer !== undefined) throw new Error("another snapshot is being written");
    // A crash may have left an older one, which could take the room for this one.
    this.#removeSnapshots((other) => other < (this.#newest ?? 0));
    const path = join(this.#folder, unfinishedName(slot));
    const file = new BlockFile(this.#files.open(path, "create"), slot);
    let committing = false;
    const requireOpen = (): void => {
      if (this.#writer !== writer) throw new Error("the snapshot was committed or abandoned");
      if (committing) throw new Error("the snapshot is being committed");
    };
    const writer: SnapshotWriter = {
      append: (bytes) => {
        requireOpen();
        if (bytes.BYTES_PER_ELEMENT !== 1) throw notBytes("bytes", bytes);
        file.append(bytes);
      },
      whenReady: (ready) => file.whenReady(ready),
      commit: (done) => {
        requireOpen();
        committing = true;
        file.finish((failure) => {
          // The path may already belong to another snapshot of the same slot.
          if (this.#writer !== writer) return done(new StorageError("io", path, "the snapshot was abandoned"));
          this.#writer = undefined;
          if (failure !== undefined) this.#discard(path);
          done(failure ?? this.#keep(slot, path));
        });
      },
      abandon: () => {
        if (this.#writer !== writer) return;
        this.#writer = undefined;
        if (!committing) file.close();
        this.#discard(path);
      },
    };
    this.#writer = writer;
    return writer;
  }

  /** Abandons a snapshot that is being written. */
  close(): void {
    this.#writer?.abandon();
    this.#forget();
  }

  /** Renames a durable snapshot to its final name, and removes the others. */
  #keep(slot: number, path: string): StorageError | undefined {
    try {
      this.#files.rename(path, join(this.#folder, snapshotName(slot)));
      this.#files.syncFolder(this.#folder);
      this.#forget();
      this.#newest = slot;
      this.#damaged.clear();
      this.#removeSnapshots((other) => other !== slot);
    } catch (cause) {
      if (!(cause instanceof StorageError)) throw cause;
      this.#discard(path);
      return cause;
    }
    return undefined;
  }

  #removeSnapshots(isReplaced: (slot: number) => boolean): void {
    for (const name of this.#files.list(this.#folder)) {
      const slot = snapshotSlot(name);
      if (slot === undefined || !isReplaced(slot)) continue;
      const path = join(this.#folder, name);
      if (this.#files.removeGradually?.(path) !== true) this.#files.remove(path);
    }
  }

  /** The slot of the newest snapshot that is not known to be damaged. */
  #newestOf(names: readonly string[]): number | undefined {
    const slots = names.map(snapshotSlot).filter((slot) => slot !== undefined && !this.#damaged.has(slot));
    return slots.length === 0 ? undefined : Math.max(...slots.map(Number));
  }

  /** Removes a file to make room. If this fails, the next opening removes it. */
  #discard(path: string): void {
    try {
      this.#files.remove(path);
    } catch (cause) {
      if (!(cause instanceof StorageError)) throw cause;
    }
  }

  #openNewest(): SnapshotFile | undefined {
    if (this.#newest !== undefined) this.#open ??= new SnapshotFile(this.#folder, this.#newest, this.#files, true);
    return this.#open;
  }

  #forget(): void {
    this.#open?.close();
    this.#open = undefined;
  }
}

/**
 * The time at which the snapshot of a slot was written, in milliseconds since 1970; undefined when the snapshot no
 * longer exists.
 */
export function snapshotTime(folder: string, slot: number): number | undefined {
  return statSync(join(folder, snapshotName(slot)), { throwIfNoEntry: false })?.mtimeMs;
}

/**
 * A snapshot is synced whenever this many bytes were written. While one long sync at the end ran, the syncs of the log on the
 * same disk would wait. For the same reason, a writer is not ready while this many bytes wait for the next sync.
 */
const unsyncedBytes = 2 * 1024 * 1024;

/** A snapshot file that is being written, block by block. */
class BlockFile {
  readonly #file: OpenFile;
  readonly #slot: number;
  readonly #block = new Uint8Array(blockHeaderBytes + blockBytes);
  #filled = blockHeaderBytes;
  #blocks = 0;
  #sizeBytes = 0;
  /** The size when the last sync began. */
  #syncedBytes = 0;
  /** These run after the present sync; undefined without one. Syncs must not overlap, or only one may hear of a lost write. */
  #afterSync: (() => void)[] | undefined;
  #failure: StorageError | undefined;

  constructor(file: OpenFile, slot: number) {
    this.#file = file;
    this.#slot = slot;
  }

  append(bytes: Uint8Array): void {
    if (this.#failure !== undefined) throw this.#failure;
    for (let from = 0; from < bytes.length;) {
      const count = Math.min(bytes.length - from, this.#block.length - this.#filled);
      this.#block.set(bytes.subarray(from, from + count), this.#filled);
      this.#filled += count;
      this.#sizeBytes += count;
      from += count;
      if (this.#filled === this.#block.length) this.#write();
    }
    if (this.#afterSync === undefined && this.#needsSync) this.#syncPart();
  }

  whenReady(ready: () => void): void {
    if (this.#afterSync !== undefined && this.#needsSync) this.#afterSync.push(ready);
    else ready();
  }

  /** Writes the last block and the header, syncs the file and closes it. */
  finish(done: (failure?: StorageError) => void): void {
    if (this.#afterSync !== undefined) {
      this.#afterSync.push(() => this.finish(done));
      return;
    }
    try {
      if (this.#failure !== undefined) throw this.#failure;
      if (this.#filled > blockHeaderBytes) this.#write();
      const header = encodeHeader({ slot: this.#slot, sizeBytes: this.#sizeBytes });
      writeWhole(this.#file, header, 0, header.length, 0);
    } catch (cause) {
      this.#file.close();
      if (!(cause instanceof StorageError)) throw cause;
      done(cause);
      return;
    }
    this.#file.sync(done);
    this.#file.close();
  }

  close(): void {
    this.#file.close();
  }

  get #needsSync(): boolean {
    return this.#sizeBytes - this.#syncedBytes >= unsyncedBytes;
  }

  #syncPart(): void {
    this.#syncedBytes = this.#sizeBytes;
    this.#afterSync = [];
    this.#file.sync((failure) => {
      const waiting = this.#afterSync ?? [];
      this.#afterSync = undefined;
      this.#failure ??= failure;
      for (const next of waiting) next();
    });
  }

  #write(): void {
    setU32(this.#block, 0, blockChecksum(this.#block, this.#filled, this.#slot, this.#blocks));
    try {
      writeWhole(this.#file, this.#block, 0, this.#filled, blockOffset(this.#blocks));
    } catch (cause) {
      if (cause instanceof StorageError) this.#failure = cause;
      throw cause;
    }
    this.#filled = blockHeaderBytes;
    this.#blocks += 1;
  }
}
