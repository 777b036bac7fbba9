/** The values that clients have requested. Nothing else may be proposed. */
import type { Change, Value } from "@synod/protocol";
import { crc32c, DecodeError } from "@synod/wire";
import type { Values } from "./consensus.ts";
import { readEntries, showEntry, showValue } from "./entries.ts";
import { digestOf, sameValue } from "./values.ts";
import { isMade, isMembershipValue, readMembers } from "./members.ts";

/** For protocols that propose each value exactly as the client sent it. */
export class AskedValues implements Values {
  /** The requested values, by checksum. */
  readonly #asked = new Map<number, Uint8Array[]>();

  /** Records a value that a client sends. It is copied, because the client may reuse the buffer. */
  asks(value: Uint8Array): void {
    const checksum = crc32c(value);
    const same = this.#asked.get(checksum);
    if (same === undefined) this.#asked.set(checksum, [value.slice()]);
    else if (!same.some((each) => sameValue(each, value))) same.push(value.slice());
  }

  show(value: Value): string {
    return value.length === 0 ? "a no-op" : `${digestOf(value)} (${this.describe(value)})`;
  }

  unasked(value: Value): string | undefined {
    return value.length === 0 || this.wasAsked(value) ? undefined : this.describe(value);
  }

  /** The content of a value. Two different values may have the same description. */
  protected describe(value: Value): string {
    return `"${String.fromCharCode(...value.subarray(0, 40))}"`;
  }

  protected wasAsked(value: Uint8Array): boolean {
    return this.#asked.get(crc32c(value))?.some((each) => sameValue(each, value)) === true;
  }
}

/** For protocols in which a leader joins requests into values, and members can change. */
export class AskedRequests extends AskedValues {
  readonly #changes: Change[] = [];

  /** Records a change of members that an administrator requests. */
  asksChange(change: Change): void {
    if (!this.#changes.some(({ add, remove }) => add === change.add && remove === change.remove))
      this.#changes.push(change);
  }

  protected override describe(value: Value): string {
    return showValue(value);
  }

  override unasked(value: Value): string | undefined {
    // Some protocols also have values that are not joined with others.
    if (this.wasAsked(value)) return undefined;
    if (isMembershipValue(value)) {
      return this.#changes.some((change) => isMade(readMembers(value), change)) ? undefined : showValue(value);
    }
    try {
      const entry = readEntries(value).find(({ bytes }) => !this.wasAsked(bytes));
      return entry && showEntry(entry);
    } catch (failure) {
      if (!(failure instanceof DecodeError)) throw failure;
      return showValue(value);
    }
  }
}
