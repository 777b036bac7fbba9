/**
 * A backup in a folder. Each call has one file operation under way at a time: a mount that hangs must not occupy all
 * threads of libuv, which also sync the node's files.
 */
import { errorCode, rename, syncFolderLater } from "@synod/storage/internal";
import { randomUUID } from "node:crypto";
import { mkdir, open, readdir, readFile, rm, rmdir } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { showCause } from "../../config/sources.ts";
import { BackupError } from "./backup-error.ts";
import type { Target } from "./target.ts";

export class FolderTarget implements Target {
  readonly #root: string;
  /** The folder of the last write, which is known to be durable. Any other may be left from a write that failed. */
  #syncedFolder: string | undefined;
  /** The length of the path of the highest folder that has a new entry and is not synced yet. */
  #unsyncedLength = Infinity;

  constructor(root: string) {
    this.#root = root;
  }

  show(name: string): string {
    return join(this.#root, name);
  }

  async list(folder: string): Promise<readonly string[]> {
    return (await this.#ifThere(folder, "read", (path) => readdir(path))) ?? [];
  }

  read(name: string): Promise<Uint8Array | undefined> {
    return this.#ifThere(name, "read", (path) => readFile(path));
  }

  async write(name: string, pieces: readonly Uint8Array[]): Promise<void> {
    const path = this.show(name);
    await this.#writeDurably(path, pieces).catch((cause: unknown) => {
      throw new BackupError(`${path} cannot be written: ${showCause(cause)}`, { cause });
    });
  }

  async remove(name: string): Promise<void> {
    await this.#ifThere(name, "removed", (path) => rm(path));
  }

  async removeFolder(folder: string): Promise<void> {
    // A file server may have put a folder of its own there, such as @eaDir.
    for (const name of await this.list(folder))
      await this.#ifThere(`${folder}/${name}`, "removed", (path) => rm(path, { recursive: true }));
    await this.#ifThere(folder, "removed", (path) => rmdir(path));
  }

  async #writeDurably(path: string, pieces: readonly Uint8Array[]): Promise<void> {
    const folder = dirname(path);
    const firstMade = await mkdir(folder, { recursive: true, mode: 0o700 });
    if (firstMade !== undefined || folder !== this.#syncedFolder) {
      this.#syncedFolder = undefined;
      this.#unsyncedLength = Math.min(this.#unsyncedLength, resolve(firstMade ?? path, "..").length);
      const topLength = Math.min(resolve(this.#root).length, this.#unsyncedLength);
      for (let entry = resolve(folder); entry.length > topLength; entry = dirname(entry))
        await syncFolderLater(dirname(entry));
      this.#syncedFolder = folder;
      this.#unsyncedLength = Infinity;
    }
    await writeFile(path, pieces);
    await syncFolderLater(folder);
  }

  #ifThere<Result>(name: string, verb: string, use: (path: string) => Promise<Result>): Promise<Result | undefined> {
    return use(this.show(name)).catch((cause: unknown) => {
      if (errorCode(cause) === "ENOENT") return undefined;
      throw new BackupError(`${this.show(name)} cannot be ${verb}: ${showCause(cause)}`, { cause });
    });
  }
}

/** The files contain the whole state of the cluster, so only their owner may read them. */
async function writeFile(path: string, pieces: readonly Uint8Array[]): Promise<void> {
  const unfinished = `${path}.${randomUUID()}.new`;
  try {
    const file = await open(unfinished, "wx", 0o600);
    try {
      for (const piece of pieces) await file.writeFile(piece);
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(unfinished, path);
  } catch (failure) {
    await rm(unfinished, { force: true });
    throw failure;
  }
}
