/**
 * A file layer for workers in a browser's private file system (OPFS). There, an open file can be read and written
 * synchronously, but opening a file is asynchronous. So some handles are opened in advance, and two labels at the
 * beginning of each say which file it contains:
 *
 *     handle   label 512 | label 512 | nothing until 4096 | the content of the file
 *     label    checksum 4 | length of the path 4 | sequence 8 | path
 *
 * A new label overwrites the older of the two. If it is torn, the file keeps its previous name.
 */
import { crc32c, integer, setInteger, setU32, u32 } from "@synod/wire";
import { errorMessage, StorageError } from "./error.ts";
import type { FileLayer, OpenFile } from "./files.ts";

/** The methods of `FileSystemSyncAccessHandle` that this file uses. */
export interface AccessHandle {
  read(into: Uint8Array, options: { readonly at: number }): number;
  write(bytes: Uint8Array<ArrayBuffer>, options: { readonly at: number }): number;
  truncate(sizeBytes: number): void;
  getSize(): number;
  flush(): void;
}

const labelBytes = 512;
const labelHeaderBytes = 16;
const dataOffset = 4096;

interface Holder {
  readonly handle: AccessHandle;
  /** The path of the file that this handle contains; empty when the handle is free. */
  path: string;
  /** The number of its newest label, or 0 without a label. All handles share one sequence of numbers. */
  sequence: number;
  /** Which of the two labels is the newest. */
  side: 0 | 1;
  /** The newest label may not be durable yet. */
  isRelabelled: boolean;
}

export class HandleFiles implements FileLayer {
  readonly #holders: Holder[] = [];
  readonly #taken: (free: number) => void;
  #sequence = 0;

  /**
   * @param handles all handles that these files ever had, in any order, and no others
   * @param taken called with the number of free handles each time one is taken, so that more can be opened in time
   */
  constructor(handles: readonly AccessHandle[], taken: (free: number) => void = () => undefined) {
    this.#taken = taken;
    for (const handle of handles) this.add(handle);
    // If a rename was interrupted by a crash, two handles have the same path. The one with the newer label counts.
    for (const holder of this.#holders) {
      if (holder.path !== "" && this.#find(holder.path) !== holder) this.#label(holder, "");
    }
  }

  /** Adds a free handle. */
  add(handle: AccessHandle): void {
    const holder = attempt("a file of the browser", () => holderOf(handle));
    this.#sequence = Math.max(this.#sequence, holder.sequence);
    this.#holders.push(holder);
  }

  open(path: string, mode: "read" | "write" | "create"): OpenFile {
    if (mode !== "create") return new HandleFile(path, this.#require(path).handle);
    const holder = this.#find(path) ?? this.#take(path);
    attempt(path, () => holder.handle.truncate(dataOffset));
    if (holder.path !== path) this.#label(holder, path);
    return new HandleFile(path, holder.handle);
  }

  list(folder: string): readonly string[] {
    const start = `${folder}/`;
    const inside = this.#holders.filter(({ path }) => path.startsWith(start));
    return [...new Set(inside.map(({ path }) => path.slice(start.length).split("/", 1)[0] ?? ""))];
  }

  /** Folders need not be created: a path simply contains the folder's name. */
  createFolder(): void {}

  rename(from: string, to: string): void {
    const holder = this.#require(from);
    const replaced = this.#find(to);
    this.#label(holder, to);
    if (replaced === undefined || replaced === holder) return;
    this.#flush(holder);
    this.#label(replaced, "");
  }

  remove(path: string): void {
    this.#label(this.#require(path), "");
  }

  syncFolder(): void {
    for (const holder of this.#holders) {
      if (!holder.isRelabelled) continue;
      this.#flush(holder);
      if (holder.path === "") attempt("a free file", () => holder.handle.truncate(dataOffset));
    }
  }

  #find(path: string): Holder | undefined {
    const found = this.#holders.filter((holder) => holder.path === path);
    return found.toSorted((one, other) => other.sequence - one.sequence)[0];
  }

  #require(path: string): Holder {
    const found = this.#find(path);
    if (found === undefined) throw new StorageError("io", path, "there is no such file");
    return found;
  }

  #take(path: string): Holder {
    const free = this.#holders.filter((holder) => holder.path === "");
    const [holder] = free;
    if (holder === undefined) throw new StorageError("full", path, `all ${this.#holders.length} files are in use`);
    // The label must be durable before the old content is cleared. Otherwise a crash could bring the previous file
    // back, but empty.
    if (holder.isRelabelled) this.#flush(holder);
    this.#taken(free.length - 1);
    return holder;
  }

  #label(holder: Holder, path: string): void {
    const text = new TextEncoder().encode(path);
    if (text.length > labelBytes - labelHeaderBytes) throw new StorageError("io", path, "the path is too long");
    const label = new Uint8Array(labelBytes);
    this.#sequence += 1;
    setU32(label, 4, text.length);
    setInteger(label, 8, this.#sequence);
    label.set(text, labelHeaderBytes);
    setU32(label, 0, crc32c(label, 4));
    const side = holder.side === 0 ? 1 : 0;
    const written = attempt(path, () => holder.handle.write(label, { at: side * labelBytes }));
    if (written < labelBytes) throw new StorageError("full", path, "its name was not written whole");
    Object.assign(holder, { path, sequence: this.#sequence, side, isRelabelled: true });
  }

  #flush(holder: Holder): void {
    attempt(holder.path, () => holder.handle.flush());
    holder.isRelabelled = false;
  }
}

function holderOf(handle: AccessHandle): Holder {
  const labels = readLabels(handle);
  const holder: Holder = { handle, path: "", sequence: 0, side: 0, isRelabelled: false };
  for (const side of [0, 1] as const) {
    const label = labels.subarray(side * labelBytes, (side + 1) * labelBytes);
    const sequence = integer(label, 8);
    if (u32(label, 0) !== crc32c(label, 4) || sequence <= holder.sequence) continue;
    const path = new TextDecoder().decode(label.subarray(labelHeaderBytes, labelHeaderBytes + u32(label, 4)));
    Object.assign(holder, { path, sequence, side });
  }
  // An earlier worker may have ended before it flushed this label.
  if (holder.sequence > 0) handle.flush();
  return holder;
}

/** A label that is read only in part would look torn, and the file would seem to be free. */
function readLabels(handle: AccessHandle): Uint8Array {
  const labels = new Uint8Array(2 * labelBytes);
  for (let at = 0; at < Math.min(labels.length, handle.getSize());) {
    const read = handle.read(labels.subarray(at), { at });
    if (read === 0) throw new Error("its name cannot be read");
    at += read;
  }
  return labels;
}

class HandleFile implements OpenFile {
  readonly path: string;
  readonly #handle: AccessHandle;

  constructor(path: string, handle: AccessHandle) {
    this.path = path;
    this.#handle = handle;
  }

  read(into: Uint8Array, at: number): number {
    return attempt(this.path, () => this.#handle.read(into, { at: dataOffset + at }));
  }

  write(bytes: Uint8Array<ArrayBuffer>, start: number, end: number, at: number): number {
    return attempt(this.path, () => this.#handle.write(bytes.subarray(start, end), { at: dataOffset + at }));
  }

  size(): number {
    return attempt(this.path, () => Math.max(0, this.#handle.getSize() - dataOffset));
  }

  truncate(sizeBytes: number): void {
    attempt(this.path, () => this.#handle.truncate(dataOffset + sizeBytes));
  }

  sync(done: (failure?: StorageError) => void): void {
    let failure: StorageError | undefined;
    try {
      this.syncNow();
    } catch (cause) {
      if (!(cause instanceof StorageError)) throw cause;
      failure = cause;
    }
    done(failure);
  }

  syncNow(): void {
    attempt(this.path, () => this.#handle.flush());
  }

  /** The handle stays open and is used for another file later. */
  close(): void {}
}

function attempt<Result>(path: string, action: () => Result): Result {
  try {
    return action();
  } catch (cause) {
    const isFull = cause instanceof Error && cause.name === "QuotaExceededError";
    throw new StorageError(isFull ? "full" : "io", path, errorMessage(cause), { cause });
  }
}
