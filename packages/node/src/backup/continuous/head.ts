/** The head of a backup says where its log ends, and to which history that belongs. A head with a new name replaces it after each file of the log. */
import * as Option from "effect/Option";
import * as Schema from "effect/Schema";
import { posix } from "node:path";
import type { Archive, Expected } from "./archive.ts";
import { BackupError, BadFile, MissingFile } from "./backup-error.ts";
import { earlierHeadName, headName, isHeadName, lastSlotIn, logsAmong, manifestName, type LogEntry } from "./names.ts";
import { marksOf, type Mark } from "./standing.ts";

export interface Head {
  readonly newest: LogEntry;
  readonly filesInFolder: number;
  /** The last slot, and the last one in which a client has written. Nodes fill the others by themselves, as in an election. */
  readonly last: Mark;
  readonly request: Mark;
  /** When the head was written. Undefined if the newest file stands in for it. */
  readonly atMs?: number | undefined;
  /** Set if the backup is encrypted: the last slot from before that. */
  readonly plainThrough?: number | undefined;
}

const StoredMark = Schema.Struct({
  slot: Schema.Int,
  checksum: Schema.optional(Schema.Int),
  epoch: Schema.optional(Schema.String),
});
const Stored = Schema.Struct({
  log: Schema.String,
  filesInFolder: Schema.Int,
  last: StoredMark,
  request: StoredMark,
  atMs: Schema.Int,
  plainThrough: Schema.optional(Schema.Int),
});
const readStored = Schema.decodeUnknownOption(Schema.fromJsonString(Stored));

/** An S3 server lists this many files in one answer. */
export const filesPerFolder = 1000;
/** Without an encrypted head, this many of the newest files of the log are searched for an encrypted one. */
const searchedLogs = 1000;

/** A head is removed after the next one is written, so a crash or a second writer leaves a few. A target that refuses removals has many more. */
const removedAtOnce = 3;
/** How often a reader looks again if a writer has replaced the head meanwhile. */
const maxLooks = 10;

export interface FoundHead {
  readonly head: Head | BadFile;
  /** The file that has it, and all files that the next head replaces. */
  readonly name: string;
  readonly files: readonly string[];
}

export async function writeHead(archive: Archive, { newest, ...rest }: Head, { files }: FoundHead): Promise<void> {
  const text = JSON.stringify({ log: newest.name, ...rest, atMs: Date.now() });
  await archive.write(headName(newest, files.findLast(isHeadName)), Buffer.from(text));
  // An old head would hide that the newest one is lost with its file. The removal of old files reports a target that refuses this.
  for (const name of files.slice(-removedAtOnce)) await Promise.allSettled([archive.remove(name)]);
}

/** Rejects if the target fails, or the node lacks the key. */
export async function readHead(archive: Archive): Promise<FoundHead> {
  // A writer removes this one after it has written a new head, so it is read first.
  const earlier = await readHeadIn(archive, earlierHeadName);
  const found = await readNewestHead(archive);
  if (earlier instanceof MissingFile) return found;
  const files = [...found.files, earlierHeadName];
  // While nodes are upgraded one by one, either may be the later one.
  const { head } = found;
  const isLater = !(head instanceof BadFile || earlier instanceof BadFile) && earlier.last.slot > head.last.slot;
  return isLater || head instanceof MissingFile ? { head: earlier, name: earlierHeadName, files } : { ...found, files };
}

async function readNewestHead(archive: Archive): Promise<FoundHead> {
  let missing: string | undefined;
  for (let look = 0; look < maxLooks; look++) {
    const files = await archive.heads();
    const name = files.at(-1) ?? "heads";
    const head =
      files.length > 0
        ? await readHeadIn(archive, name)
        : new MissingFile(`${archive.show(name)}: the head is missing`);
    if (!(head instanceof MissingFile) || name === missing) return { head, name, files };
    missing = name;
  }
  throw new BackupError(`the head in ${archive.show()} changes faster than it can be read; try again`);
}

async function readHeadIn(archive: Archive, name: string): Promise<Head | BadFile> {
  const file = await archive.readOrBad(name);
  if (file instanceof BadFile) return file;
  const stored = Option.getOrUndefined(readStored(new TextDecoder().decode(file.body)));
  const [newest] = stored === undefined ? [] : logsAmong(posix.dirname(stored.log), [posix.basename(stored.log)]);
  if (stored === undefined || newest === undefined)
    return new BadFile(`${archive.show(name)} is damaged: it names no file of the log`);
  const { log: _, plainThrough, ...rest } = stored;
  return { ...rest, newest, plainThrough: file.isEncrypted ? plainThrough : undefined };
}

/** For a writer, the newest file stands in for a head that is missing or damaged. Undefined if the backup has no log. */
export async function findHead(archive: Archive): Promise<Head | undefined> {
  const { head } = await readHead(archive);
  if (!(head instanceof BadFile)) return head;
  const newest = await archive.newestLog();
  if (newest === undefined) return undefined;
  const file = await archive.readOrBad(newest.name);
  const marks = file instanceof BadFile ? undefined : marksOf({ first: newest.first, bytes: file.body });
  const last = marks?.last ?? { slot: newest.last.slot };
  return { newest, filesInFolder: filesPerFolder, last, request: marks?.request ?? last };
}

/** Must be read before the files are listed, because a cluster may add some meanwhile. */
export async function expectedOf(archive: Archive): Promise<Expected> {
  const { head, name } = await readHead(archive);
  if (head instanceof BadFile) {
    const hadHead = (await archive.newestLog())?.link !== undefined;
    return { end: hadHead ? head : undefined, plainThrough: await lastEncryptedSlot(archive) };
  }
  const plainThrough = head.plainThrough ?? (await lastEncryptedSlot(archive));
  if (head.plainThrough !== undefined || plainThrough === Infinity) return { end: head.newest, plainThrough };
  return { end: new BadFile(`${archive.show(name)} is not encrypted, although other files are`), plainThrough };
}

/** Infinity if no file is encrypted. A reader without a key cannot tell who has written a file, so it need not search. */
async function lastEncryptedSlot(archive: Archive): Promise<number> {
  if (!archive.encrypts) return Infinity;
  const logs = await archive.logs();
  const manifests = (await archive.snapshots()).map(({ folder }) => ({ name: manifestName(folder) }));
  const files = [...manifests, ...logs.slice(-searchedLogs)];
  files.sort((one, other) => lastSlotIn(other.name) - lastSlotIn(one.name));
  for await (const [{ name }, file] of archive.readEach(files))
    if (!(file instanceof BadFile) && file.isEncrypted) return lastSlotIn(name);
  return Infinity;
}
