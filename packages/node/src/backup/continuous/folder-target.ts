/**
 * A backup in a folder. Each call has one file operation under way at a time: a mount that hangs must not occupy all
 * threads of libuv, which also sync the node's log.
 */
import { errorCode } from "@synod/storage";
import { randomUUID } from "node:crypto";
import { mkdir, open, readdir, readFile, rename, rm, rmdir, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { showCause } from "../../config/sources.ts";
import { BackupError } from "./backup-error.ts";
import type { Target } from "./target.ts";

export class FolderTarget implements Target {
  readonly #root: string;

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

  async lacks(name: string): Promise<boolean> {
    return (await this.#ifThere(name, "read", (path) => stat(path))) === undefined;
  }

  async write(name: string, pieces: readonly Uint8Array[]): Promise<void> {
    const path = this.show(name);
    await writeDurably(path, pieces).catch((cause: unknown) => {
      throw new BackupError(`${path} cannot be written: ${showCause(cause)}`, { cause });
    });
  }

  async remove(name: string): Promise<void> {
    await this.#ifThere(name, "removed", (path) => rm(path));
  }

  async removeFolder(folder: string): Promise<void> {
    for (const name of await this.list(folder)) await this.remove(`${folder}/${name}`);
    await this.#ifThere(folder, "removed", (path) => rmdir(path));
  }

  #ifThere<Result>(name: string, verb: string, use: (path: string) => Promise<Result>): Promise<Result | undefined> {
    return use(this.show(name)).catch((cause: unknown) => {
      if (errorCode(cause) === "ENOENT") return undefined;
      throw new BackupError(`${this.show(name)} cannot be ${verb}: ${showCause(cause)}`, { cause });
    });
  }
}

/** The files contain the whole state of the cluster, so only their owner may read them. */
async function writeDurably(path: string, pieces: readonly Uint8Array[]): Promise<void> {
  const firstMade = await mkdir(dirname(path), { recursive: true, mode: 0o700 });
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
  for (let entry = path; entry.length >= (firstMade ?? path).length; entry = dirname(entry)) {
    await syncFolder(dirname(entry));
  }
}

async function syncFolder(path: string): Promise<void> {
  // Windows cannot open a folder.
  if (process.platform === "win32") return;
  const folder = await open(path, "r");
  await folder.sync().finally(() => folder.close());
}
