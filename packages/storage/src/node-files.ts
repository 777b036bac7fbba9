/**
 * The file layer for real files, with node:fs. Reads and writes block the thread. For an acceptor in its own thread
 * that is fine, because it has nothing else to do.
 */
import fs from "node:fs";
import { open, truncate } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { errorCode, errorMessage, isFull, StorageError } from "./error.ts";
import type { FileLayer, OpenFile } from "./files.ts";
import { GradualRemoval, hold } from "./gradual-removal.ts";
import { renameSync } from "./rename.ts";
import { syncInThread } from "./sync-threads.ts";
import { SyncTimes } from "./sync-times.ts";

export interface NodeFilesOptions {
  /**
   * How a sync runs:
   * - "blocking" (the default) blocks the thread. This is fastest for a role that has its own thread.
   * - "later" runs in Node's thread pool, for a thread that has other work.
   * - "adaptive" blocks while the disk is fast, and runs in a thread of its own while it is slow. Moving a sync to the
   *   background takes longer than a fast sync.
   */
  readonly sync?: "blocking" | "later" | "adaptive";
  /** Records how long each sync takes. */
  readonly syncs?: SyncTimes;
  /** Called before a sync that blocks the thread. */
  readonly blocks?: () => void;
  /** Called when a sync starts in the background; the returned function is called when it ends. */
  readonly defers?: () => () => void;
}

export function nodeFiles(options: NodeFilesOptions = {}): FileLayer {
  const settings = {
    sync: options.sync ?? "blocking",
    syncs: options.syncs ?? new SyncTimes(),
    blocks: options.blocks ?? (() => undefined),
    defers: options.defers ?? (() => () => undefined),
  };
  const removal = new GradualRemoval();
  return {
    open(path, mode) {
      const flags = mode === "read" ? "r" : mode === "write" ? "r+" : "w+";
      return new NodeFile(
        path,
        attempt(path, "open", () => fs.openSync(path, flags)),
        settings,
      );
    },
    list: (folder) => attempt(folder, "list", () => list(folder)),
    createFolder: (folder) => attempt(folder, "create", () => createFolder(resolve(folder), 0o700)),
    rename: (from, to) => attempt(from, "rename", () => renameSync(from, to)),
    remove: (path) =>
      attempt(path, "remove", () => (settings.sync === "later" ? removeLater(path) : fs.unlinkSync(path))),
    removeGradually:
      settings.sync === "later" ? (path) => attempt(path, "remove", () => removal.remove(path)) : undefined,
    hold,
    syncFolder: (folder) => attempt(folder, "sync", () => syncFolder(folder)),
    emptyLater:
      settings.sync === "blocking"
        ? undefined
        : (path, done) => {
            const isDone = settings.defers();
            void emptyLater(path).then(done).finally(isDone);
          },
  };
}

/**
 * After a sync that takes more than `ms`, the next `syncs` run in the background. They are few after a `slow` one, because it may
 * only have waited for a processor. A `stalled` one has waited for other work of the disk.
 */
const slow = { ms: 2, syncs: 3 };
const stalled = { ms: 10, syncs: 50 };
/** A later change of a folder shows in its times, even if the file system counts only whole seconds. */
const settledMs = 2000;

class NodeFile implements OpenFile {
  readonly path: string;
  readonly #descriptor: number;
  readonly #options: Required<NodeFilesOptions>;
  /** How many of the next syncs run in the background, because one was slow. */
  #slowSyncs = 0;
  isStalled = false;
  #syncs = 0;
  #closing = false;
  /** The program may change its working directory. */
  readonly #absolutePath: string;
  readonly #folder: string;
  /** Its folder, when that last had this file. */
  #seenFolder: fs.Stats | undefined;

  constructor(path: string, descriptor: number, options: Required<NodeFilesOptions>) {
    this.path = path;
    this.#absolutePath = resolve(path);
    this.#folder = dirname(this.#absolutePath);
    this.#descriptor = descriptor;
    this.#options = options;
  }

  read(into: Uint8Array, at: number): number {
    try {
      return fs.readSync(this.#descriptor, into, 0, into.length, at);
    } catch (cause) {
      throw failed(this.path, "read", cause);
    }
  }

  write(bytes: Uint8Array, start: number, end: number, at: number): number {
    try {
      return fs.writeSync(this.#descriptor, bytes, start, end - start, at);
    } catch (cause) {
      throw failed(this.path, "write", cause);
    }
  }

  size(): number {
    return attempt(this.path, "look at", () => fs.fstatSync(this.#descriptor).size);
  }

  truncate(sizeBytes: number): void {
    attempt(this.path, "truncate", () => fs.ftruncateSync(this.#descriptor, sizeBytes));
  }

  sync(done: (failure?: StorageError) => void): void {
    const { sync, syncs, blocks, defers } = this.#options;
    const isBlocking = sync === "blocking" || (sync === "adaptive" && this.#slowSyncs === 0);
    if (isBlocking) blocks();
    const begun = syncs.begin();
    const since = performance.now();
    const over = (): void => {
      begun();
      const tookMs = performance.now() - since;
      this.isStalled = sync === "adaptive" && tookMs > stalled.ms;
      const next = this.isStalled ? stalled.syncs : tookMs > slow.ms ? slow.syncs : 0;
      this.#slowSyncs = Math.max(next, this.#slowSyncs - 1);
    };
    if (isBlocking) {
      let failure: StorageError | undefined;
      try {
        fs.fdatasyncSync(this.#descriptor);
      } catch (cause) {
        failure = failed(this.path, "sync", cause);
      }
      over();
      done(failure);
      return;
    }
    this.#syncs += 1;
    const isDone = defers();
    (sync === "adaptive" ? syncInThread : fs.fdatasync)(this.#descriptor, (cause) => {
      isDone();
      over();
      this.#syncs -= 1;
      if (this.#closing && this.#syncs === 0) closeFile(this.#descriptor);
      done(cause === null ? undefined : failed(this.path, "sync", cause));
    });
  }

  /** Looks at the file only if its folder has changed. After a look at its times, Linux updates them at the next write, which is slow. */
  isAtPath(): boolean {
    try {
      const folder = fs.statSync(this.#folder);
      const seen = this.#seenFolder;
      if (seen !== undefined && isSame(folder, seen) && folder.ctimeMs === seen.ctimeMs) return true;
      if (!isSame(fs.statSync(this.#absolutePath), fs.fstatSync(this.#descriptor))) return false;
      this.#seenFolder = Date.now() - folder.ctimeMs > settledMs ? folder : undefined;
      return true;
    } catch (cause) {
      if (errorCode(cause) === "ENOENT" || errorCode(cause) === "ENOTDIR") return false;
      throw failed(this.path, "look at", cause);
    }
  }

  syncNow(): void {
    const over = this.#options.syncs.begin();
    try {
      attempt(this.path, "sync", () => fs.fdatasyncSync(this.#descriptor));
    } finally {
      over();
    }
  }

  close(): void {
    this.#closing = true;
    if (this.#syncs === 0) closeFile(this.#descriptor);
  }
}

function isSame(one: fs.Stats, other: fs.Stats): boolean {
  return one.ino === other.ino && one.dev === other.dev;
}

/** Closing a file may fail without consequences: synced data is durable, and nothing was promised about other data. */
export function closeFile(descriptor: number): void {
  try {
    fs.closeSync(descriptor);
  } catch (cause) {
    // After these two errors, the descriptor does not belong to this file, and closing it again could close another
    // one. After any other error, the file is closed all the same.
    if (errorCode(cause) === undefined || errorCode(cause) === "EBADF") throw cause;
  }
}

/** The name is gone at once. The system frees the blocks when the last descriptor closes, which takes long for a large file. */
function removeLater(path: string): void {
  const descriptor = fs.openSync(path, "r");
  try {
    fs.unlinkSync(path);
  } finally {
    // As in `closeFile`, a failure has no consequences.
    fs.close(descriptor, () => undefined);
  }
}

async function emptyLater(path: string): Promise<StorageError | undefined> {
  try {
    await syncFolderLater(dirname(path));
    await truncate(path);
    return undefined;
  } catch (cause) {
    return failed(path, "empty", cause);
  }
}

function list(folder: string): readonly string[] {
  try {
    return fs.readdirSync(folder);
  } catch (cause) {
    if (errorCode(cause) === "ENOENT") return [];
    throw cause;
  }
}

/**
 * Creates a folder and its parents. A new folder is durable after a sync of its parent.
 *
 * Creates one level at a time. With the option `recursive`, Node never returns on file systems such as /proc, which
 * report that the new folder does not exist.
 *
 * @param mode the permissions of the folder itself. Data may contain secrets, but its parents may be shared
 */
function createFolder(folder: string, mode?: number): void {
  if (isFolder(folder)) return;
  const above = dirname(folder);
  createFolder(above);
  try {
    fs.mkdirSync(folder, { mode });
  } catch (cause) {
    // If another thread has created the folder meanwhile, this is not an error.
    if (isFolder(folder)) return syncFolder(above);
    throw errorCode(cause) === "EEXIST" ? new Error(`${folder} is a link to a folder that does not exist`) : cause;
  }
  syncFolder(above);
}

/** @throws Error when the path is something other than a folder, or the system cannot say */
function isFolder(path: string): boolean {
  try {
    if (fs.statSync(path).isDirectory()) return true;
  } catch (cause) {
    // If a parent is a file, creating that parent reports the error.
    if (errorCode(cause) !== "ENOENT" && errorCode(cause) !== "ENOTDIR") throw cause;
    return false;
  }
  throw new Error("it is not a folder");
}

/**
 * Errors of file systems that can sync files but not folders, such as some network and shared file systems. None of
 * them reports a failed write.
 */
const noFolderSync: ReadonlySet<string | undefined> = new Set(["EINVAL", "EISDIR", "ENOSYS", "ENOTSUP", "EPERM"]);

function syncFolder(folder: string): void {
  // Windows cannot open a folder; its file systems log changes of names in order.
  if (process.platform === "win32") return;
  try {
    const descriptor = fs.openSync(folder, "r");
    try {
      fs.fsyncSync(descriptor);
    } finally {
      closeFile(descriptor);
    }
  } catch (cause) {
    if (!noFolderSync.has(errorCode(cause))) throw cause;
  }
}

/** Syncs a folder while the thread does other work. */
export async function syncFolderLater(folder: string): Promise<void> {
  if (process.platform === "win32") return;
  try {
    // No `await using` here: Node 22 cannot parse it, and this file also runs as source.
    const handle = await open(folder, "r");
    try {
      await handle.sync();
    } finally {
      await handle.close();
    }
  } catch (cause) {
    if (!noFolderSync.has(errorCode(cause))) throw cause;
  }
}

/** Runs `run`, and turns its error into a StorageError that names the failed action. */
export function attempt<Result>(path: string, action: string, run: () => Result): Result {
  try {
    return run();
  } catch (cause) {
    throw failed(path, action, cause);
  }
}

function failed(path: string, action: string, cause: unknown): StorageError {
  return new StorageError(isFull(cause) ? "full" : "io", path, `cannot ${action} it: ${errorMessage(cause)}`, {
    cause,
  });
}
