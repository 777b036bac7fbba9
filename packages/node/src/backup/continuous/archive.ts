/**
 * The files of one cluster in a target. Each is written once and never changed:
 *
 *     a line in JSON | the body, perhaps encrypted | CRC-32C of both u32
 */
import { crc32c, setU32, u32 } from "@synod/wire";
import * as Option from "effect/Option";
import * as Schema from "effect/Schema";
import { BackupError, BadFile, MissingFile, MissingKey } from "./backup-error.ts";
import { BackupKey } from "./encryption.ts";
import {
  chainAmong,
  headFolder,
  isHeadName,
  lastSlotIn,
  logFolder,
  logFoldersAmong,
  logsAmong,
  manifestName,
  snapshotsAmong,
  type LogEntry,
  type SnapshotEntry,
} from "./names.ts";
import type { Target } from "./target.ts";

/** Format 1 has no rows in its snapshots and its log, and is otherwise the same. */
const formatVersion = 2;
const checksumBytes = 4;
/** How many folders are listed at a time. */
const listsAtOnce = 16;

const Header = Schema.Struct({
  synod: Schema.Literal("backup"),
  format: Schema.Int,
  /** The cluster and the name, so that a file cannot take the place of another one. */
  file: Schema.String,
  /** For a file of the log, the one before it, so that a missing file can be named. */
  previous: Schema.optional(Schema.String),
  /** For a file of the log, the epoch of its last slot, so that a writer can tell whether it has the same history. */
  epoch: Schema.optional(Schema.String),
  encryption: Schema.optional(Schema.Struct({ key: Schema.String, salt: Schema.String })),
});
const readHeader = Schema.decodeUnknownOption(Schema.fromJsonString(Header));

export interface Catalog {
  /** Both from the oldest to the newest. */
  readonly snapshots: readonly SnapshotEntry[];
  readonly logs: readonly LogEntry[];
}

export interface ArchivedFile {
  readonly body: Uint8Array;
  readonly previous: string | undefined;
  readonly epoch: string | undefined;
  readonly isEncrypted: boolean;
}

/** What a reader knows about a backup before it reads the files. */
export interface Expected {
  /** The newest file of the log, or why the head does not name it. Undefined for a backup that has never had a head. */
  readonly end: LogEntry | BadFile | undefined;
  /** A file with later slots must be encrypted. */
  readonly plainThrough: number;
}

export class Archive {
  /** The folder in the target: the name of the cluster, after a restore or recovery a dot and its generation, and for a branch a dash and its id. */
  readonly name: string;
  readonly expected: Expected;
  readonly #target: Target;
  readonly #keys: readonly BackupKey[];

  /** @param keys the first one encrypts */
  constructor(target: Target, name: string, keys: readonly BackupKey[], expected?: Expected) {
    this.name = name;
    this.expected = expected ?? { end: undefined, plainThrough: Infinity };
    this.#target = target;
    this.#keys = keys;
  }

  get cluster(): string {
    return this.name.replace(/(\.\d+)?(-[\da-f]{8})?$/, "");
  }

  /** The slot at which its cluster was restored or recovered; 0 if it never was. */
  get generation(): number {
    return Number(/\.(\d+)/.exec(this.name)?.[1] ?? 0);
  }

  get encrypts(): boolean {
    return this.#keys.length > 0;
  }

  expecting(expected: Expected): Archive {
    return new Archive(this.#target, this.name, this.#keys, expected);
  }

  show(name = ""): string {
    return this.#target.show(name === "" ? this.name : this.#path(name));
  }

  async snapshots(): Promise<readonly SnapshotEntry[]> {
    return snapshotsAmong(await this.#target.list(this.#path("snapshots")));
  }

  async newestSnapshot(): Promise<SnapshotEntry | undefined> {
    return (await this.snapshots()).findLast(({ isComplete }) => isComplete);
  }

  /** The names of the files in a folder. */
  async filesIn(folder: string): Promise<readonly string[]> {
    return (await this.#target.list(this.#path(folder))).map((name) => `${folder}/${name}`);
  }

  async logFolders(): Promise<readonly number[]> {
    return logFoldersAmong(await this.#target.list(this.#path("log")));
  }

  async logsIn(folder: number): Promise<readonly LogEntry[]> {
    return logsAmong(logFolder(folder), await this.#target.list(this.#path(logFolder(folder))));
  }

  /** The names of the heads in the last folder that has any, from the oldest to the newest. */
  async heads(): Promise<readonly string[]> {
    // A bucket with versioning lists removed files slowly, so all folders of heads are listed only if necessary.
    const newest = (await this.logFolders()).at(-1);
    const likely = newest === undefined ? [] : await this.#headsIn(newest);
    if (likely.length > 0) return likely;
    for (const folder of logFoldersAmong(await this.#target.list(this.#path("heads"))).toReversed()) {
      const heads = await this.#headsIn(folder);
      if (heads.length > 0) return heads;
    }
    return [];
  }

  async #headsIn(folder: number): Promise<readonly string[]> {
    return (await this.filesIn(headFolder(folder))).filter(isHeadName).toSorted();
  }

  /** The file with the last slot of the log. */
  async newestLog(): Promise<LogEntry | undefined> {
    for (const folder of (await this.logFolders()).toReversed()) {
      const newest = (await this.logsIn(folder)).toSorted((one, other) => one.last.slot - other.last.slot).at(-1);
      if (newest !== undefined) return newest;
    }
    return undefined;
  }

  /** Also the files beside the chain. */
  async logs(): Promise<readonly LogEntry[]> {
    const folders = await this.logFolders();
    const logs: (readonly LogEntry[])[] = [];
    for (let at = 0; at < folders.length; at += listsAtOnce) {
      logs.push(...(await Promise.all(folders.slice(at, at + listsAtOnce).map((folder) => this.logsIn(folder)))));
    }
    return logs.flat();
  }

  async catalog(): Promise<Catalog> {
    return { snapshots: await this.snapshots(), logs: chainAmong(await this.logs()) };
  }

  async write(name: string, body: Uint8Array, previous?: string, epoch?: string): Promise<void> {
    const [key] = this.#keys;
    const salt = BackupKey.newSalt();
    const encryption = key && { key: key.id, salt };
    const header: typeof Header.Type = {
      synod: "backup",
      format: formatVersion,
      file: this.#path(name),
      previous,
      epoch,
      encryption,
    };
    const line = Buffer.from(`${JSON.stringify(header)}\n`);
    const pieces = [line, ...(key?.encrypt(body, salt, line) ?? [body])];
    const checksum = new Uint8Array(checksumBytes);
    setU32(
      checksum,
      0,
      pieces.reduce((before, piece) => crc32c(piece, 0, piece.length, before), 0),
    );
    await this.#target.write(this.#path(name), [...pieces, checksum]);
  }

  /** Rejects with a BadFile if it is damaged or missing, and with another BackupError if it cannot be read. */
  async read(name: string): Promise<ArchivedFile> {
    const bytes = await this.#target.read(this.#path(name));
    const shown = this.show(name);
    if (bytes === undefined) throw new MissingFile(`${shown} is missing`);
    const end = bytes.length - checksumBytes;
    if (end <= 0 || crc32c(bytes, 0, end) !== u32(bytes, end))
      throw new BadFile(`${shown} is damaged: its checksum is wrong`);
    const line = bytes.subarray(0, bytes.indexOf(10) + 1);
    const header = Option.getOrUndefined(readHeader(new TextDecoder().decode(line)));
    if (header === undefined) throw new BadFile(`${shown} is damaged: it is not a file of a backup`);
    const { format, file, previous, epoch, encryption } = header;
    if (format < 1 || format > formatVersion)
      throw new BackupError(
        `${shown} has format ${format}, and this version of synod reads formats 1 to ${formatVersion}`,
      );
    if (file !== this.#path(name)) throw new BadFile(`${shown} is damaged: it has the contents of ${file}`);
    const body = bytes.subarray(line.length, end);
    if (encryption === undefined && lastSlotIn(name) > this.expected.plainThrough)
      throw new BadFile(`${shown} is not encrypted, although earlier files are, so anybody may have written it`);
    if (encryption === undefined) return { body, previous, epoch, isEncrypted: false };
    const key = this.#keys.find(({ id }) => id === encryption.key);
    if (key === undefined) {
      const remedy =
        this.#keys.length === 0
          ? "name its secret with --backup-key-file"
          : "the key file lacks its secret; if that was a comment or a passphrase, write literal: before it";
      throw new MissingKey(`${shown} is encrypted; ${remedy}`);
    }
    try {
      return { body: key.decrypt(body, encryption.salt, line), previous, epoch, isEncrypted: true };
    } catch (cause) {
      throw new BadFile(`${shown} is damaged: it was changed after it was encrypted`, { cause });
    }
  }

  /** Like `read`, but resolves with a BadFile. */
  readOrBad(name: string): Promise<ArchivedFile | BadFile> {
    return this.read(name).catch((failure: unknown) => {
      if (failure instanceof BadFile) return failure;
      throw failure;
    });
  }

  /** Reads the next files while the caller uses one, which hides the latency of a server. */
  async *readEach<Entry extends { readonly name: string }>(
    entries: readonly Entry[],
  ): AsyncGenerator<readonly [Entry, ArchivedFile | BadFile]> {
    const reading: Promise<PromiseSettledResult<ArchivedFile>[]>[] = [];
    let begun = 0;
    let ahead = 1;
    for (const entry of entries) {
      for (const { name } of entries.slice(begun, begun + Math.max(0, ahead - reading.length))) {
        reading.push(Promise.allSettled([this.read(name)]));
        begun += 1;
      }
      const [read] = (await reading.shift()) ?? [];
      if (read?.status === "fulfilled") {
        ahead = read.value.body.length < 2 ** 20 ? Math.min(ahead + 1, 12) : 2;
        yield [entry, read.value];
      } else if (read?.reason instanceof BadFile) yield [entry, read.reason];
      else throw read?.reason;
    }
  }

  /** Without its manifest, a snapshot that is half removed does not count as damaged. */
  async removeSnapshot(folder: string): Promise<void> {
    await this.#target.remove(this.#path(manifestName(folder)));
    await this.#target.removeFolder(this.#path(folder));
  }

  remove(name: string): Promise<void> {
    return this.#target.remove(this.#path(name));
  }

  async removeLogs(folder: number): Promise<void> {
    await this.#target.removeFolder(this.#path(headFolder(folder)));
    await this.#target.removeFolder(this.#path(logFolder(folder)));
  }

  #path(name: string): string {
    return `${this.name}/${name}`;
  }
}
