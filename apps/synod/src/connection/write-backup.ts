/**
 * Writes a backup file completely or not at all; an earlier file stays until the new one is complete.
 */
import { errorCode, errorMessage, nodeFiles, rename } from "@synod/storage/internal";
import { randomUUID } from "node:crypto";
import { fstatSync, lstatSync, rmSync, type Stats } from "node:fs";
import { open, readdir, rm, stat, type FileHandle } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { ShellError } from "@synod/client/internal/prompt";

/** An unfinished file that has not changed for this long has no writer any more. */
const abandonedMs = 3_600_000;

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
  // After Ctrl-C, the process may end before the code below has cleaned up.
  const removeAtExit = (): void => rmSync(unfinished, { force: true });
  process.once("exit", removeAtExit);
  try {
    const file = await create(path, unfinished);
    try {
      await removeAbandoned(path);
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
  } finally {
    process.off("exit", removeAtExit);
  }
}

/** Removes the unfinished files of processes that were killed. A folder that others use too may not allow that. */
async function removeAbandoned(path: string): Promise<void> {
  const folder = dirname(path);
  const name = basename(path);
  const remove = async (file: string): Promise<void> => {
    if (Date.now() - (await stat(file)).mtimeMs > abandonedMs) await rm(file);
  };
  const names = await readdir(folder).catch((failure: unknown) =>
    errorCode(failure) === "EACCES" ? [] : Promise.reject(failure),
  );
  const unfinished = names.filter((each) => each.replace(/\.[\da-f-]{36}\.new$/, "") === name && each !== name);
  await Promise.allSettled(unfinished.map((each) => remove(join(folder, each))));
}

/** The file contains the whole state of the cluster, so only its owner may read it. */
async function create(path: string, unfinished: string): Promise<FileHandle> {
  const there = await stat(path).catch((failure: unknown) => {
    if (errorCode(failure) !== "ENOENT") throw failure;
    return undefined;
  });
  if (there?.isDirectory() === true) throw new ShellError(`${path} is a folder: name a file in it`);
  if (there?.isFile() === false) throw new ShellError(`${path} is a device or a pipe: name a file`);
  // The new file would replace a link such as /dev/stdout.
  if (there !== undefined && lstatSync(path).isSymbolicLink() && isOutput(there))
    throw new ShellError(`${path} leads to the output of this command: name a file`);
  return open(unfinished, "wx", 0o600);
}

function isOutput({ dev, ino }: Stats): boolean {
  return [1, 2].map((output) => fstatSync(output)).some((output) => output.dev === dev && output.ino === ino);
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
