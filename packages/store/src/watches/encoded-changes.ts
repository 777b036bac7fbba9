/** The changes of a page, left in the bytes of the reply, for a server that only encodes them again. `history.ts` has the format. */
import { ByteReader } from "@synod/wire";
import { RecordInReply } from "../format/encoded-records.ts";
import type { KeyChange } from "../format/types.ts";

const noReply = new ByteReader(new Uint8Array(0));

/** One change within a reply. `read` moves it to the next. */
export class ChangeInReply {
  revision = 0;
  isDeletion = false;
  hasPrevious = false;
  readonly record: RecordInReply;
  /** Valid only if `hasPrevious`. */
  readonly previous: RecordInReply;
  readonly #reply: ByteReader;

  constructor(reply = noReply) {
    this.#reply = reply;
    this.record = new RecordInReply(reply);
    this.previous = new RecordInReply(reply);
  }

  /** @throws DecodeError */
  read(): void {
    const reply = this.#reply;
    this.revision = reply.integer("revision");
    this.isDeletion = reply.flag("deleted");
    this.record.read();
    this.hasPrevious = reply.flag("previous");
    if (this.hasPrevious) this.previous.read();
  }

  /** Stands for a decoded change, so that one encoder serves both. `read` must not follow. */
  set(revision: number, { kind, record, previous }: KeyChange): void {
    this.revision = revision;
    this.isDeletion = kind === "delete";
    this.record.set(record);
    this.hasPrevious = previous !== undefined;
    if (previous !== undefined) this.previous.set(previous);
  }
}

export class EncodedChanges {
  readonly length: number;
  readonly #bytes: Uint8Array;

  constructor(length: number, bytes: Uint8Array) {
    this.length = length;
    this.#bytes = bytes;
  }

  /** Visits the changes up to the revision `through`. Each is valid only during its visit. */
  forEach(through: number, visit: (change: ChangeInReply) => void): void {
    const change = new ChangeInReply(new ByteReader(this.#bytes));
    for (let left = this.length; left > 0; left--) {
      change.read();
      if (change.revision > through) return;
      visit(change);
    }
  }
}
