/**
 * A watch of a store without revisions, which continues when they begin. It reports the keys with a prefix and their values, and then each change.
 *
 * One replica reports a change as soon as it has applied it; if it is silent for long, another one is asked. A replica
 * remembers only recent writes. After a longer interruption, the watch reads all keys again, and finds out by itself
 * which are gone.
 */
import {
  encodeChanges,
  encodeEntries,
  readChanges,
  readEntries,
  type ChangedEntry,
  type ChangePlace,
} from "@synod/machines";
import { limits } from "@synod/protocol";
import { byteString, type ByteReader, type ByteWriter } from "@synod/wire";
import { lasting } from "../base/admission.ts";
import { ChangesMissed } from "../errors.ts";
import type { Asking } from "../session/queries.ts";
import { answerTo, type Routine, type Telling } from "../base/routine.ts";
import type { Session } from "../session/session.ts";
import type { Told, WatchOptions } from "../key-value/watch-types.ts";
import { encodeKey } from "../base/texts.ts";

export function* watchWithoutRevisions(
  session: Pick<Session, "submitQuery">,
  prefix: string | Uint8Array,
  { from, signal }: WatchOptions = {},
): Telling<Told> {
  const watching = new Watching(session, prefix, signal, from);
  if (from === undefined) yield* watching.everything();
  else yield* watching.requireReached();
  for (;;) {
    const changes = yield* watching.changes();
    if (changes !== undefined) yield* changes;
    else if (from === undefined) yield* watching.everything();
    else throw new ChangesMissed({ from: watching.place.slot });
  }
}

class Watching {
  /** The position of the next change. */
  place: ChangePlace;
  readonly #session: Pick<Session, "submitQuery">;
  readonly #prefix: Uint8Array;
  readonly #options: Asking;
  /** The existing keys, as byte strings. A watch that began at a revision does not know all of them. */
  #known: Set<string> | undefined;
  /** The replica that answers next must have applied this slot, because the watch has already seen it. */
  #seen = 0;

  constructor(
    session: Pick<Session, "submitQuery">,
    prefix: string | Uint8Array,
    signal: AbortSignal | undefined,
    from: number | undefined,
  ) {
    this.#session = session;
    this.#prefix = encodeKey(prefix);
    this.#options = lasting(signal);
    this.place = { slot: from ?? 0, index: 0 };
    if (from === undefined) this.#known = new Set();
  }

  /**
   * A revision that the store has not reached belongs to another store, for example one from before a restore. Writes
   * up to that revision would be missed. A single replica may lag, so a linearizable read decides.
   */
  *requireReached(): Routine<void> {
    const { slot } = yield* this.#read(undefined, 0);
    if (this.place.slot > slot + 1) throw new ChangesMissed({ from: this.place.slot, reached: slot + 1 });
    this.#seen = slot;
  }

  /**
   * Reports the values of all keys, and which earlier keys are gone. An interrupted watch reports all of them again.
   */
  *everything(): Telling<Told> {
    const gone = this.#known ?? new Set<string>();
    const known = new Set<string>();
    const revision = this.place.slot;
    this.#known = known;
    let next: number | undefined;
    let after: Uint8Array | undefined;
    let last: Omit<Told, "revision"> | undefined;
    do {
      const { slot, entries, more } = yield* this.#read(after, limits.listedKeys);
      next ??= slot + 1;
      this.#seen = slot;
      for (const entry of entries) {
        const name = byteString(entry.key);
        gone.delete(name);
        known.add(name);
        if (last !== undefined) yield { ...last, revision };
        last = entry;
      }
      after = more ? entries.at(-1)?.key : undefined;
    } while (after !== undefined);
    for (const name of gone) {
      if (last !== undefined) yield { ...last, revision };
      last = { key: bytesOf(name), value: undefined };
    }
    this.place = { slot: next, index: 0 };
    if (last !== undefined) yield { ...last, revision: next };
  }

  /** The next changes, possibly none for a while; undefined when no replica remembers all of them. */
  *changes(): Routine<readonly Told[] | undefined> {
    const isPatient = this.place.slot > this.#seen;
    const told = (isPatient ? yield* this.#ask(true) : undefined) ?? (yield* this.#ask(false));
    if (told === undefined) return undefined;
    this.place = told.next;
    return told.changes.map((change) => this.#hears(change));
  }

  #read(after: Uint8Array | undefined, most: number): Routine<ReturnType<typeof readEntries>> {
    return this.#query((query) => encodeEntries(query, this.#prefix, after, most), readEntries);
  }

  /**
   * A patient question waits at a replica until there is a change. Any other is answered at once, by a replica that has
   * every acknowledged write.
   */
  #ask(isPatient: boolean): Routine<ReturnType<typeof readChanges>> {
    const { place } = this;
    return this.#query((query) => encodeChanges(query, this.#prefix, place, isPatient), readChanges, isPatient);
  }

  #query<Answer>(
    encode: (query: ByteWriter) => void,
    decode: (reply: ByteReader) => Answer,
    isPatient = false,
  ): Routine<Answer> {
    const options = { ...this.#options, isPatient };
    return answerTo((resolve, reject) => this.#session.submitQuery(encode, decode, resolve, reject, options));
  }

  #hears({ slot, key, value }: ChangedEntry): Told {
    if (value === undefined) this.#known?.delete(byteString(key));
    else this.#known?.add(byteString(key));
    return { key, value, revision: slot };
  }
}

function bytesOf(name: string): Uint8Array<ArrayBuffer> {
  return Uint8Array.from(name, (character) => character.charCodeAt(0));
}
