/**
 * The disk of a node. It contains the real formats of logs and snapshots, in files that are kept in memory. Only synced
 * data survives a power failure. Each role has its own folder.
 */
import type { Address } from "@synod/protocol";
import type { FileLayer, OpenFile, StorageError } from "@synod/storage";
import { FaultyFiles, StoredRecords, type Fault, type FileOperation } from "@synod/storage/internal/faults";
import type { Clock } from "../base/clock.ts";
import { drawSurvival, type PowerFailure } from "./power-failure.ts";
import type { Randomness } from "../base/randomness.ts";

export interface NodeDiskOptions {
  readonly clock: Clock;
  readonly randomness: Randomness;
  /** How long a sync takes, in microseconds. */
  readonly syncMicroseconds: { readonly least: number; readonly most: number };
  /** Whether a sync blocks its role, as in a role's own thread. */
  readonly blocking: boolean;
  /** Called when a record of the log in this folder is on stable storage. */
  readonly stored: (folder: string, record: Uint8Array) => void;
  /** Called when a sync has ended, with or without success. */
  readonly completed: () => void;
}

/** A role as a user of the disk, from one start to the next. */
export interface DiskUser {
  readonly address: Address;
  /** Runs the completion of an operation, unless the role has ended meanwhile. */
  readonly awake: (completion: () => void) => void;
  /** Makes the role wait. */
  readonly pause: (microseconds: number) => void;
}

/** A temporary fault of a disk: returns what happens to an operation, or undefined when it succeeds. */
export type DiskTrouble = (operation: FileOperation) => Fault | undefined;

/** A limit on the free space. */
interface Limit {
  readonly capacityBytes: number;
  readonly reached: () => void;
}

export class NodeDisk {
  /** A fault has overwritten durable data or removed the disk. */
  isHarmed = false;
  /** The whole disk was lost and replaced by an empty one. */
  isLost = false;
  readonly #options: NodeDiskOptions;
  readonly #records = new Map<string, StoredRecords>();
  readonly #troubles = new Set<DiskTrouble>();
  readonly #limits = new Set<Limit>();
  #files: FaultyFiles;
  /** The number of power failures so far. */
  #outages = 0;
  #stalledUntil = 0;
  #stalled: () => void = () => undefined;
  #lastSyncMicroseconds = 0;
  /** Makes a role wait longer if it waits for the sync that is beginning. */
  #waiting: DiskUser["pause"] | undefined;

  constructor(options: NodeDiskOptions) {
    this.#options = options;
    this.#files = this.#use(
      new FaultyFiles({
        later: (finish) => this.#finishLater(finish),
        synced: (path, stored) => this.#synced(path, stored),
        lacksRoom: () => this.#lacksRoom(),
        pageBytes: 512,
      }),
    );
  }

  /** All its files, for faults that damage them. */
  get files(): FaultyFiles {
    return this.#files;
  }

  /** The folders of the roles, as prefixes of paths. */
  get folders(): readonly string[] {
    return [...this.#records.keys()].map((folder) => `${folder}/`);
  }

  /** Returns the fault of an operation; undefined when it succeeds. */
  strikes: (operation: FileOperation) => Fault | undefined = (operation) => {
    for (const trouble of this.#troubles) {
      const fault = trouble(operation);
      if (fault !== undefined) return fault;
    }
    return undefined;
  };

  /** Begins a fault. The returned function ends it. */
  begin(trouble: DiskTrouble): () => void {
    this.#troubles.add(trouble);
    return () => this.#troubles.delete(trouble);
  }

  /**
   * Limits the free space to this many bytes. The returned function ends the limit.
   *
   * @param reached called for each write that does not fit
   */
  limit(roomBytes: number, reached: () => void): () => void {
    const limit = { capacityBytes: this.#files.usedBytes + roomBytes, reached };
    this.#limits.add(limit);
    this.#use(this.#files);
    return () => {
      this.#limits.delete(limit);
      this.#use(this.#files);
    };
  }

  get isStalled(): boolean {
    return this.#stalledUntil > this.#options.clock.now;
  }

  /**
   * No sync completes for this long.
   *
   * @param stalled called for each delayed sync
   */
  stall(microseconds: number, stalled: () => void): void {
    this.#stalledUntil = Math.max(this.#stalledUntil, this.#options.clock.now + microseconds);
    this.#stalled = stalled;
  }

  /**
   * The files as a role uses them until its process ends. After that, it is not informed about operations that
   * complete.
   */
  filesFor({ awake, pause }: DiskUser): FileLayer {
    const files = this.#files;
    return {
      open: (path, mode) => this.#guard(files.open(path, mode), awake, pause),
      list: (folder) => files.list(folder),
      createFolder: (folder) => files.createFolder(folder),
      rename: (from, to) => files.rename(from, to),
      remove: (path) => files.remove(path),
      syncFolder: (folder) => {
        files.syncFolder(folder);
        this.#wait(pause);
      },
    };
  }

  /** The node loses its power. Any part of the unsynced data survives, and a write may be incomplete. */
  powerOff(randomness: Randomness): PowerFailure {
    const counted: PowerFailure = { lost: 0, torn: 0 };
    this.#replace(this.#files.crash(drawSurvival(randomness, counted)));
    return counted;
  }

  /** Replaces the disk by a new and empty one. */
  lose(): void {
    this.isHarmed = true;
    this.isLost = true;
    this.#replace(this.#files.emptied());
  }

  /** The node continues as a new member, so the lost data does not matter any more. */
  beginsAnew(): void {
    this.isHarmed = false;
    this.isLost = false;
  }

  /** The files as they would be after a power failure now, if no unsynced data survived. Only for reading. */
  survivors(): FileLayer {
    return this.#files.crash({ piece: () => 0, name: () => false });
  }

  #replace(files: FaultyFiles): void {
    this.#outages += 1;
    this.#files = this.#use(files);
    for (const records of this.#records.values()) records.forget();
  }

  #use(files: FaultyFiles): FaultyFiles {
    files.fault = (operation) => this.strikes(operation);
    files.capacityBytes = Infinity;
    for (const { capacityBytes } of this.#limits) files.capacityBytes = Math.min(files.capacityBytes, capacityBytes);
    return files;
  }

  #lacksRoom(): void {
    for (const { reached } of this.#limits) reached();
  }

  /** Completes a sync, unless the power fails before. If the disk stalls meanwhile, the sync waits. */
  #finishLater(finish: () => void): void {
    const { clock } = this.#options;
    const outages = this.#outages;
    const waiting = this.#waiting;
    const finishUnlessStalled = (): void => {
      if (outages !== this.#outages) return;
      const stalled = this.#stalledMicroseconds();
      if (stalled === 0) return finish();
      waiting?.(stalled);
      clock.after(stalled, finishUnlessStalled);
    };
    this.#lastSyncMicroseconds = this.#nextSyncMicroseconds();
    clock.after(this.#lastSyncMicroseconds, finishUnlessStalled);
  }

  #nextSyncMicroseconds(): number {
    const { randomness, syncMicroseconds } = this.#options;
    return randomness.integer(syncMicroseconds.least, syncMicroseconds.most);
  }

  /** How long no sync will complete. */
  #stalledMicroseconds(): number {
    const stalled = Math.max(0, this.#stalledUntil - this.#options.clock.now);
    if (stalled > 0) this.#stalled();
    return stalled;
  }

  /** A sync that blocks its role until it is complete. */
  #wait(pause: DiskUser["pause"]): void {
    pause(this.#stalledMicroseconds() + this.#nextSyncMicroseconds());
  }

  #guard(file: OpenFile, awake: DiskUser["awake"], pause: DiskUser["pause"]): OpenFile {
    const { blocking, completed } = this.#options;
    return {
      path: file.path,
      read: (into, at) => file.read(into, at),
      write: (bytes, start, end, at) => file.write(bytes, start, end, at),
      size: () => file.size(),
      truncate: (sizeBytes) => file.truncate(sizeBytes),
      sync: (done: (failure?: StorageError) => void) => {
        this.#waiting = blocking ? pause : undefined;
        file.sync((failure) => {
          completed();
          awake(() => done(failure));
        });
        if (blocking) pause(this.#lastSyncMicroseconds);
      },
      syncNow: () => {
        file.syncNow();
        this.#wait(pause);
      },
      close: () => file.close(),
    };
  }

  #synced(path: string, stored: Uint8Array): void {
    const folder = path.slice(0, path.indexOf("/", 1));
    let records = this.#records.get(folder);
    if (records === undefined) {
      records = new StoredRecords((record) => this.#options.stored(folder, record));
      this.#records.set(folder, records);
    }
    records.synced(path, stored);
  }
}
