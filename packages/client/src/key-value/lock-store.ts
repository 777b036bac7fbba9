/**
 * The keys of locks, in a session with the key-value machine.
 */
import { encodeCas, encodeDelete, encodeGet, encodePut, readInteger, readOk, type Entry } from "@synod/machines";
import { encodeEntries, readEntries } from "@synod/machines/internal";
import { byteString, type ByteReader, type ByteWriter } from "@synod/wire/internal";
import type { CallOptions } from "../base/admission.ts";
import { answerTo, type Routine, type Telling } from "../base/routine.ts";
import { SessionExpired } from "../errors.ts";
import type { Session } from "../session/session.ts";
import { decodeText, encodeKey, readText } from "../base/texts.ts";
import { watch, type Told, type WatchOptions } from "./watching.ts";

/** The calls of the store that locks need. */
export interface LockStore {
  get(key: string, options?: CallOptions): Routine<string | undefined>;
  put(key: string, value: string, options?: CallOptions): Routine<void>;
  delete(key: string, options?: CallOptions): Routine<void>;
  cas(key: string, expected: string | undefined, value: string, options?: CallOptions): Routine<boolean>;
  /** The first keys that begin with `prefix`, with their values, and the slot of the store at that moment. */
  entries(prefix: string, most: number, options?: CallOptions): Routine<Entries>;
  watch(prefix: string, options?: WatchOptions): Telling<Pick<Told, "key" | "value">>;
  /** Returns a higher number for each call of this client. */
  nextCall(): number;
  readonly isClosed: boolean;
  /** Changes when the cluster is restored or recovered. */
  readonly generation?: (() => number | undefined) | undefined;
}

export interface Entries {
  readonly slot: number;
  readonly entries: readonly Entry[];
}

/** Writes a query for the current revision. `readRevision` reads the answer. */
export function encodeWhere(query: ByteWriter): void {
  encodeEntries(query, "", undefined, 0);
}

export function readRevision(reply: ByteReader): number {
  return readEntries(reply).slot + 1;
}

/**
 * The value of a key, and the slot of the store at that moment. The value includes exactly the writes up to that slot.
 */
export function* textAt(
  store: LockStore,
  key: string,
  options?: CallOptions,
): Routine<{ readonly slot: number; readonly text: string | undefined }> {
  const { slot, entries } = yield* store.entries(key, 1, options);
  // The key itself sorts before all other keys that begin with it.
  const [first] = entries;
  const isThere = first !== undefined && byteString(first.key) === byteString(encodeKey(key));
  return { slot, text: isThere ? decodeText(first.value, "getBytes") : undefined };
}

/** For a write that may be repeated. Its client may have written nothing for long, and the next command opens a new session. */
export function* againIfExpired<Result>(write: () => Routine<Result>): Routine<Result> {
  try {
    return yield* write();
  } catch (failure) {
    if (!(failure instanceof SessionExpired)) throw failure;
    return yield* write();
  }
}

export function lockStoreOf(
  session: Pick<Session, "submitCommand" | "submitQuery">,
  isClosed: () => boolean,
  generation?: LockStore["generation"],
): LockStore {
  function query<Answer>(
    encode: (writer: ByteWriter) => void,
    decode: (reply: ByteReader) => Answer,
    options: CallOptions | undefined,
  ): Routine<Answer> {
    return answerTo((resolve, reject) => session.submitQuery(encode, decode, resolve, reject, options));
  }
  function command<Answer>(
    encode: (writer: ByteWriter) => void,
    decode: (reply: ByteReader) => Answer,
    options: CallOptions | undefined,
  ): Routine<Answer> {
    return answerTo((resolve, reject) => session.submitCommand(encode, decode, resolve, reject, options));
  }
  let calls = 0;
  return {
    generation,
    nextCall: () => (calls += 1),
    get: (key, options) => query((writer) => encodeGet(writer, key), readText, options),
    put: (key, value, options) => command((writer) => encodePut(writer, key, value), readOk, options),
    delete: (key, options) =>
      command(
        (writer) => encodeDelete(writer, key),
        (reply) => void readInteger(reply),
        options,
      ),
    cas: (key, expected, value, options) =>
      command(
        (writer) => encodeCas(writer, key, expected, value),
        (reply) => readInteger(reply) === 1,
        options,
      ),
    entries: (prefix, most, options) =>
      query((writer) => encodeEntries(writer, prefix, undefined, most), readEntries, options),
    watch: (prefix, options) => watch(session, prefix, options),
    get isClosed() {
      return isClosed();
    },
  };
}
