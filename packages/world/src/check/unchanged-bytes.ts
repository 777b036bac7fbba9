/**
 * Checks that bytes never change after they were sent or received. Roles, logs and other threads refer to them for any time:
 * see `kept-bytes.ts` of @synod/protocol.
 */
import { showAddress, type Address } from "@synod/protocol";
import { crc32c } from "@synod/wire";
import type { Report } from "../base/violation.ts";

/** Bytes are checked once this many later ones have been recorded, so that a long run needs limited memory. */
const maxRecords = 20_000;

interface Recorded {
  readonly bytes: Uint8Array;
  readonly checksum: number;
  /** The kind of message, or "frame". */
  readonly what: string;
  readonly sender: Address;
}

export class UnchangedBytes {
  readonly #report: Report;
  readonly #records: Recorded[] = [];
  #last: object | undefined;

  constructor(report: Report) {
    this.#report = report;
  }

  sent(sender: Address, message: { readonly kind: string }): void {
    // A message may go to several receivers.
    if (message !== this.#last) this.#recordFields(sender, message.kind, message);
    this.#last = message;
  }

  /** The fields of received messages are views of their frame. */
  arrived(sender: Address, frame: Uint8Array, checksum: number): void {
    this.#record({ bytes: frame, checksum, what: "frame", sender });
  }

  finish(): void {
    this.#check(this.#records.length);
  }

  #recordFields(sender: Address, what: string, fields: object): void {
    for (const field of Object.values(fields)) {
      if (typeof field !== "object") continue;
      if (!(field instanceof Uint8Array)) this.#recordFields(sender, what, field);
      else if (field.length > 0) this.#record({ bytes: field, checksum: crc32c(field), what, sender });
    }
  }

  #record(recorded: Recorded): void {
    if (this.#records.push(recorded) >= 2 * maxRecords) this.#check(maxRecords);
  }

  #check(count: number): void {
    const changed = this.#records.splice(0, count).find(({ bytes, checksum }) => crc32c(bytes) !== checksum);
    if (changed === undefined) return;
    const { bytes, what, sender } = changed;
    this.#report("bytes", `${bytes.length} bytes in a ${what} of ${showAddress(sender)} changed after they were sent`);
  }
}
