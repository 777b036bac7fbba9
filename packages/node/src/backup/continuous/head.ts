/** The head of a backup says where its log ends, and to which history that belongs. It is replaced after each file of the log. */
import * as Option from "effect/Option";
import * as Schema from "effect/Schema";
import { posix } from "node:path";
import type { Archive, Expected } from "./archive.ts";
import { BadFile } from "./backup-error.ts";
import { headName, lastSlotIn, logsAmong, manifestName, type LogEntry } from "./names.ts";

export interface Head {
  readonly newest: LogEntry;
  readonly filesInFolder: number;
  /** The id of the epoch of its last slot, if the writer knew one. */
  readonly epoch?: string | undefined;
  /** Set if the backup is encrypted: the last slot from before that. */
  readonly plainThrough?: number | undefined;
}

const Stored = Schema.Struct({
  log: Schema.String,
  filesInFolder: Schema.Int,
  epoch: Schema.optional(Schema.String),
  plainThrough: Schema.optional(Schema.Int),
});
const readStored = Schema.decodeUnknownOption(Schema.fromJsonString(Stored));

/** Without an encrypted head, this many of the newest files of the log are searched for an encrypted one. */
const searchedLogs = 1000;

export function writeHead(archive: Archive, { newest, ...rest }: Head): Promise<void> {
  return archive.write(headName, Buffer.from(JSON.stringify({ log: newest.name, ...rest })));
}

/** Rejects if the target fails, or the node lacks the key. */
export async function readHead(archive: Archive): Promise<Head | BadFile> {
  const file = await archive.readOrBad(headName);
  if (file instanceof BadFile) return file;
  const stored = Option.getOrUndefined(readStored(new TextDecoder().decode(file.body)));
  const [newest] = stored === undefined ? [] : logsAmong(posix.dirname(stored.log), [posix.basename(stored.log)]);
  if (stored === undefined || newest === undefined)
    return new BadFile(`${archive.show(headName)} is damaged: it names no file of the log`);
  const { filesInFolder, epoch, plainThrough } = stored;
  return { newest, filesInFolder, epoch, plainThrough: file.isEncrypted ? plainThrough : undefined };
}

/** For a writer, the newest file stands in for a head that is missing or damaged. Undefined if the backup has no log. */
export async function findHead(archive: Archive): Promise<Head | undefined> {
  const head = await readHead(archive);
  if (!(head instanceof BadFile)) return head;
  const newest = await archive.newestLog();
  return newest && { newest, filesInFolder: Infinity };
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
