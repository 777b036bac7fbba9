/** Creates folders with files for operators to copy. Existing files are never overwritten. */
import { ConfigurationError } from "@synod/calls/internal";
import { errorCode, isThere, nodeFiles, rename } from "@synod/storage/internal";
import * as Effect from "effect/Effect";
import { mkdir, open, readdir, rm, stat, writeFile, type FileHandle } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { showCause } from "../config/sources.ts";

/** File names and their contents. */
export type Files = Readonly<Record<string, string>>;

const notOverwritten = "it exists, and is not overwritten; if a killed command has left it unfinished, remove it first";

/** Fails when the folder exists. */
export function writeNewFolder(folder: string, files: Files): Effect.Effect<void, ConfigurationError> {
  return attempt(folder, async () => {
    await makeParents(resolve(folder));
    await mkdir(folder);
    try {
      for (const [name, text] of Object.entries(files)) {
        await writeFile(join(folder, name), text, { flag: "wx", mode: modeOf(name), flush: true });
      }
      for (const each of [folder, dirname(folder)]) nodeFiles().syncFolder(each);
    } catch (cause) {
      await rm(folder, { recursive: true });
      throw cause;
    }
  });
}

/** A new folder is durable only after a sync of its parent. */
async function makeParents(path: string): Promise<void> {
  const parent = dirname(path);
  if (parent === path || isThere(parent)) return;
  await makeParents(parent);
  await mkdir(parent, { recursive: true });
  nodeFiles().syncFolder(dirname(parent));
}

/** Replaces a file completely or not at all: a concurrent reader gets the old text or the new one. */
export function replaceFile(folder: string, name: string, text: string): Effect.Effect<void, ConfigurationError> {
  return replaceFiles(folder, { [name]: text });
}

/** Writes all files before it replaces the first, so that a full disk does not separate a key from its certificate. */
export function replaceFiles(folder: string, files: Files): Effect.Effect<void, ConfigurationError> {
  return attempt(folder, async () => {
    for (const [name, text] of Object.entries(files)) {
      const path = join(folder, name);
      // A file that exists would keep its mode, which may let others read a key.
      await rm(`${path}.new`, { force: true });
      const file = await open(`${path}.new`, "wx", modeOf(name));
      try {
        await file.writeFile(text);
        await keepOwner(path, file);
        await file.sync();
      } finally {
        await file.close();
      }
    }
    for (const name of Object.keys(files)) await rename(join(folder, `${name}.new`), join(folder, name));
    nodeFiles().syncFolder(folder);
  });
}

/** After `sudo`, a key would belong to root, and its node could not read it. A new file gets the owner of its folder. */
async function keepOwner(path: string, replacement: FileHandle): Promise<void> {
  if (process.getuid?.() !== 0) return;
  const isNew = !isThere(path);
  const { uid, gid, mode } = await stat(isNew ? dirname(path) : path);
  if (uid === 0 && gid === 0) return;
  try {
    await replacement.chown(uid, gid);
    // A service may read a file of root through its group.
    if (uid === 0 && !isNew) await replacement.chmod(modeOf(path) | (mode & 0o040));
  } catch (cause) {
    process.emitWarning(`${path} now belongs to root: ${showCause(cause)}; give it back to its owner`, "SynodWarning");
  }
}

export function renameFile(folder: string, from: string, to: string): Effect.Effect<void, ConfigurationError> {
  return attempt(folder, async () => {
    await rename(join(folder, from), join(folder, to));
    nodeFiles().syncFolder(folder);
  });
}

export function namesIn(folder: string): Effect.Effect<readonly string[], ConfigurationError> {
  return Effect.tryPromise({
    try: () => readdir(folder),
    catch: (cause) => new ConfigurationError({ message: `${folder}: cannot be read: ${showCause(cause)}`, cause }),
  });
}

export function removeFile(folder: string, name: string): Effect.Effect<void, ConfigurationError> {
  return attempt(folder, async () => {
    await rm(join(folder, name), { force: true });
    nodeFiles().syncFolder(folder);
  });
}

/** Cleans up after another error, which a second one must not hide. */
export function removeFolders(folders: readonly string[]): Effect.Effect<void> {
  const remove = (folder: string): Promise<void> =>
    rm(folder, { recursive: true, force: true }).catch((cause: unknown) =>
      process.emitWarning(`${folder} is unfinished: ${showCause(cause)}; remove it by hand`, "SynodWarning"),
    );
  return Effect.forEach(folders, (folder) => Effect.promise(() => remove(folder)), { discard: true });
}

/** Only the owner may read a key. */
function modeOf(name: string): number {
  return name.endsWith("key.pem") ? 0o600 : 0o644;
}

/** The work would go on after an interruption, so an interruption waits for it. */
function attempt(folder: string, work: () => Promise<void>): Effect.Effect<void, ConfigurationError> {
  return Effect.tryPromise({
    try: work,
    catch: (cause) => {
      const why = errorCode(cause) === "EEXIST" ? notOverwritten : showCause(cause);
      return new ConfigurationError({ message: `${folder}: cannot be written: ${why}`, cause });
    },
  }).pipe(Effect.uninterruptible);
}
