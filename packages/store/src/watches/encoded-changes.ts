/** The changes of a page, left in the bytes of the reply, for a server that only encodes them again. `history.ts` has the format. */
import { ByteReader } from "@synod/wire";
import { RecordInReply } from "../format/encoded-records.ts";

/** One change within a reply. `read` moves it to the next. */
export class ChangeInReply {
  revision = 0;
  isDeletion = false;
  hasPrevious = false;
  readonly record: RecordInReply;
  /** Valid only if `hasPrevious`. */
  readonly previous: RecordInReply;
  readonly #reply: ByteReader;

  constructor(reply: ByteReader) {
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
