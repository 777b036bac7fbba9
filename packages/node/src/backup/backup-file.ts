/**
 * A backup: the state of a cluster at some slot, in a file from which another cluster can begin.
 *
 *     a line in JSON: the origin of the state | parts | an empty part
 *
 * A part consists of its length in 4 bytes, a checksum in 4 bytes, and the bytes; all parts together are the rows and
 * the snapshot of a replica. Each checksum continues from the previous one, beginning with that of the first line. So a missing,
 * repeated or misplaced part is detected.
 */
import { ConfigurationError } from "@synod/calls/internal";
import { nodeFiles, readWhole, StorageError, type OpenFile } from "@synod/storage/internal";
import { crc32c, setU32, u32 } from "@synod/wire";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import * as Schema from "effect/Schema";
import type * as Scope from "effect/Scope";
import { showCause } from "../config/sources.ts";

/** Format 1 has no rows, and is otherwise the same. */
const formatVersion = 2;
const partHeadBytes = 8;
/**
 * The largest part that this version writes. A longer one in a file counts as damage, so that a damaged length cannot
 * use up the memory.
 */
export const partBytes = 1024 * 1024;
/** The longest first line. */
const mostLineBytes = 64 * 1024;
const noBytes = new Uint8Array(0);

/** The origin of the state. */
const About = Schema.Struct({
  synod: Schema.Literal("snapshot"),
  format: Schema.Int,
  /** The cluster that the state comes from. */
  cluster: Schema.String,
  /** The name of its state machine. */
  machine: Schema.String,
  /** The version of the state machine's behaviour, if it had one. */
  version: Schema.optionalKey(Schema.String),
  /** The last slot whose effects the state contains. */
  slot: Schema.Int,
});
export type About = Omit<typeof About.Type, "synod" | "format">;

export function* encodeBackup(about: About, state: Iterable<Uint8Array>): Generator<Uint8Array, undefined> {
  const line = Buffer.from(`${JSON.stringify({ synod: "snapshot", format: formatVersion, ...about })}\n`);
  let checksum = crc32c(line);
  const encode = (bytes: Uint8Array): Uint8Array => {
    checksum = crc32c(bytes, 0, bytes.length, checksum);
    const part = new Uint8Array(partHeadBytes + bytes.length);
    setU32(part, 0, bytes.length);
    setU32(part, 4, checksum);
    part.set(bytes, partHeadBytes);
    return part;
  };
  yield line;
  for (const part of state) {
    for (let at = 0; at < part.length; at += partBytes) yield encode(part.subarray(at, at + partBytes));
  }
  yield encode(noBytes);
  return undefined;
}

/** Lua writes numbers with 14 digits, so its clients of etcd, such as APISIX, lose the end of a longer revision. */
const shortNumbers = 10 ** 14;
/** The time from which slots are counted. */
const clockStartMs = Date.UTC(2026, 0);
/** At this rate, the numbers stay short until 2057. */
const slotsPerMs = 100;

/**
 * Clients remember revisions and lock tokens of the cluster that wrote the backup, and of clusters that were restored
 * from it earlier. These numbers are derived from slots, and must never be used again. So a restored cluster continues
 * at a slot that comes from the clock, and grows faster than a cluster fills slots or revisions in the long run.
 *
 * @param used the highest number that is known to be used
 */
export function restoredSlotOf(used: number, nowMs: number): number {
  // Longer numbers began as microseconds since 1970, and must go on like that.
  const now = used < shortNumbers ? (nowMs - clockStartMs) * slotsPerMs : nowMs * 1000;
  // If the clock was set back, the number must still grow. At 10,000 slots a second, a cluster needs three years to
  // fill this many.
  return now > used ? now : used + 2 ** 40;
}

/** An open backup file. */
export interface Backup {
  readonly about: About;
  /** The last slot of the backup in a cluster that begins with it. It is the same on all nodes. */
  readonly restoredSlot: number;
  /**
   * The state in parts. Throws a ConfigurationError when the file is damaged; the file is known to be complete only
   * after the last part.
   */
  readonly state: () => Iterable<Uint8Array>;
}

/** Opens a backup. The file stays open until the scope closes. */
export const readBackup = Effect.fnUntraced(function* (
  path: string,
): Effect.fn.Return<Backup, ConfigurationError, Scope.Scope> {
  const failed = (cause: unknown): ConfigurationError => {
    if (cause instanceof ConfigurationError) return cause;
    const why = showCause(cause instanceof StorageError ? (cause.cause ?? cause) : cause);
    return new ConfigurationError({ message: `snapshot: ${path}: cannot be read: ${why}`, cause });
  };
  const file = yield* Effect.acquireRelease(
    Effect.try({ try: () => nodeFiles().open(path, "read"), catch: failed }),
    (opened) => Effect.sync(() => opened.close()),
  );
  return yield* Effect.try({ try: () => openBackup(file), catch: failed });
});

/** @throws ConfigurationError when the file is not a backup; StorageError when it cannot be read */
function openBackup(file: OpenFile): Backup {
  const start = new Uint8Array(Math.min(mostLineBytes, file.size()));
  readWhole(file, start, 0);
  const line = start.subarray(0, start.indexOf(10) + 1);
  const text = new TextDecoder().decode(line);
  const about = Option.getOrUndefined(Schema.decodeUnknownOption(Schema.fromJsonString(About))(text));
  if (about === undefined) throw refusal(file, "expected a backup, which synod snapshot writes");
  if (about.format < 1 || about.format > formatVersion) {
    throw refusal(file, `it has format ${about.format}, and this version of synod reads formats 1 to ${formatVersion}`);
  }
  return { about, restoredSlot: restoredSlotOf(about.slot, Date.now()), state: () => stateOf(file, line) };
}

function* stateOf(file: OpenFile, line: Uint8Array): Generator<Uint8Array, undefined> {
  const sizeBytes = file.size();
  const head = new Uint8Array(partHeadBytes);
  let checksum = crc32c(line);
  for (let at = line.length; ;) {
    const isCut = sizeBytes - at < partHeadBytes;
    if (!isCut) readWhole(file, head, at);
    const length = u32(head, 0);
    at += partHeadBytes;
    if (isCut || length > Math.min(partBytes, sizeBytes - at)) throw damaged(file, at - partHeadBytes);
    const bytes = new Uint8Array(length);
    readWhole(file, bytes, at);
    checksum = crc32c(bytes, 0, length, checksum);
    if (u32(head, 4) !== checksum) throw damaged(file, at);
    at += length;
    if (length > 0) yield bytes;
    else if (at === sizeBytes) return undefined;
    else throw damaged(file, at);
  }
}

function damaged(file: OpenFile, at: number): ConfigurationError {
  return refusal(file, `it is damaged or incomplete at byte ${at}; use another copy`);
}

function refusal({ path }: OpenFile, why: string): ConfigurationError {
  return new ConfigurationError({ message: `snapshot: ${path}: ${why}` });
}
