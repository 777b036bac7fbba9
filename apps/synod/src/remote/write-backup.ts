/**
 * Writes a backup file completely or not at all; an earlier file stays until the new one is complete.
 */
import { errorCode, errorMessage, nodeFiles } from "@synod/storage";
import { randomUUID } from "node:crypto";
import { open, rename, rm, stat, type FileHandle } from "node:fs/promises";
import { dirname } from "node:path";
import { ShellError } from "@synod/client/prompt";

export interface Written {
  readonly path: string;
  readonly sizeBytes: number;
}

/** Writes one part at a time, and requests the next one only after that. Stops when the signal aborts. */
export async function writeBackup(
  path: string,
  parts: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  signal?: AbortSignal,
): Promise<Written> {
  // Another process may write the same backup at the same time.
  const unfinished = `${path}.${randomUUID()}.new`;
  try {
    const file = await create(path, unfinished);
    try {
      const sizeBytes = await fill(file, parts, signal);
      await rename(unfinished, path);
      nodeFiles().syncFolder(dirname(path));
      return { path, sizeBytes };
    } catch (failure) {
      await rm(unfinished, { force: true });
      throw failure;
    }
  } catch (failure) {
    // Errors of files have a code; other errors come from the cluster.
    if (errorCode(failure) === undefined) throw failure;
    throw new ShellError(`${path} cannot be written: ${errorMessage(failure)}`);
  }
}

/** The file contains the whole state of the cluster, so only its owner may read it. */
async function create(path: string, unfinished: string): Promise<FileHandle> {
  const there = await stat(path).catch((failure: unknown) => {
    if (errorCode(failure) !== "ENOENT") throw failure;
    return undefined;
  });
  if (there?.isDirectory() === true) throw new ShellError(`${path} is a folder: name a file in it`);
  if (there?.isFile() === false) throw new ShellError(`${path} is a device or a pipe: name a file`);
  return open(unfinished, "wx", 0o600);
}

/** Writes all parts. Returns the size in bytes when they are on the disk. */
async function fill(
  file: FileHandle,
  parts: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  signal: AbortSignal | undefined,
): Promise<number> {
  let sizeBytes = 0;
  try {
    for await (const part of parts) {
      signal?.throwIfAborted();
      await file.writeFile(part);
      sizeBytes += part.length;
    }
    await file.sync();
  } finally {
    await file.close();
  }
  return sizeBytes;
}
