/** The head of a backup says where its log ends, and to which history that belongs. It is replaced after each file of the log. */
import * as Option from "effect/Option";
import * as Schema from "effect/Schema";
import { posix } from "node:path";
import type { Archive, Expected } from "./archive.ts";
import { BadFile } from "./backup-error.ts";
import { headName, lastSlotIn, logsAmong, manifestName, type LogEntry } from "./names.ts";
import { marksOf, type Mark } from "./standing.ts";

export interface Head {
  readonly newest: LogEntry;
  readonly filesInFolder: number;
  /** The last slot, and the last one in which a client has written. Nodes fill the others by themselves, as in an election. */
  readonly last: Mark;
  readonly request: Mark;
  /** When the head was written, which a leader also does while the cluster is idle. Undefined if the newest file stands in for it. */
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

export function writeHead(archive: Archive, { newest, ...rest }: Head): Promise<void> {
  return archive.write(headName, Buffer.from(JSON.stringify({ log: newest.name, ...rest, atMs: Date.now() })));
}

/** Rejects if the target fails, or the node lacks the key. */
export async function readHead(archive: Archive): Promise<Head | BadFile> {
  const file = await archive.readOrBad(headName);
  if (file instanceof BadFile) return file;
  const stored = Option.getOrUndefined(readStored(new TextDecoder().decode(file.body)));
  const [newest] = stored === undefined ? [] : logsAmong(posix.dirname(stored.log), [posix.basename(stored.log)]);
  if (stored === undefined || newest === undefined)
    return new BadFile(`${archive.show(headName)} is damaged: it names no file of the log`);
  const { log: _, plainThrough, ...rest } = stored;
  return { ...rest, newest, plainThrough: file.isEncrypted ? plainThrough : undefined };
}

/** For a writer, the newest file stands in for a head that is missing or damaged. Undefined if the backup has no log. */
export async function findHead(archive: Archive): Promise<Head | undefined> {
  const head = await readHead(archive);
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
  const head = await readHead(archive);
  if (head instanceof BadFile) {
    const hadHead = (await archive.newestLog())?.link !== undefined;
    return { end: hadHead ? head : undefined, plainThrough: await lastEncryptedSlot(archive) };
  }
  const plainThrough = head.plainThrough ?? (await lastEncryptedSlot(archive));
  if (head.plainThrough !== undefined || plainThrough === Infinity) return { end: head.newest, plainThrough };
  return { end: new BadFile(`${archive.show(headName)} is not encrypted, although other files are`), plainThrough };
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
