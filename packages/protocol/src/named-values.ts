/**
 * Acceptors report their votes with a digest in place of each value, because all values together may be too large for a
 * path. The next leader then asks for the values that it needs, one at a time from each acceptor.
 *
 *     next leader -> acceptor    : Wanted     asks for the value of a reported vote
 *     acceptor    -> next leader : Payload
 */
import { keyOf, type Digest } from "./digest.ts";
import { keptBytes } from "./kept-bytes.ts";
import type { LayoutsOf } from "./layout.ts";
import type { Slot } from "./log-messages.ts";
import { noOp, type Value } from "./value.ts";

/** The next leader asks an acceptor for the value of a vote that it reported. */
export interface Wanted {
  readonly kind: "Wanted";
  readonly slot: Slot;
}

/** The value of a vote that the acceptor reported. Its digest tells which vote. */
export interface Payload {
  readonly kind: "Payload";
  readonly slot: Slot;
  readonly value: Value;
}

/** Rows of a protocol's layout. */
export const namedValueLayout: LayoutsOf<Wanted | Payload> = {
  Wanted: { slot: "integer" },
  Payload: { slot: "integer", value: "bytes" },
};

/** A vote as an acceptor reports it, with the digest of its value. */
export interface Naming {
  readonly slot: Slot;
  readonly digest: Uint8Array;
}

interface NamedSlot {
  readonly slot: Slot;
  readonly key: string;
}

export class NamedValues {
  readonly #digest: Digest;
  /** The digest key of a no-op. Its value is known, so it is never requested. */
  readonly #noOpKey: string;
  /** The slots that each acceptor has reported, by acceptor. */
  #named: ReadonlyMap<number, readonly NamedSlot[]> = new Map();
  /** The digest key of the value that was last requested from each acceptor, by acceptor. */
  readonly #asked = new Map<number, string>();
  /** The received values, by digest key. */
  readonly #values = new Map<string, Value>();

  constructor(digest: Digest) {
    this.#digest = digest;
    this.#noOpKey = keyOf(digest(noOp));
  }

  /**
   * Replaces the list of values that are needed from each acceptor, and drops values that no vote in the new list
   * names.
   */
  need(votes: Iterable<readonly [number, readonly Naming[]]>): void {
    const named = new Map<number, readonly NamedSlot[]>();
    for (const [acceptor, rows] of votes)
      named.set(
        acceptor,
        rows.map(({ slot, digest }) => ({ slot, key: keyOf(digest) })),
      );
    this.#named = named;
    for (const acceptor of this.#asked.keys()) if (!named.has(acceptor)) this.#asked.delete(acceptor);
    if (this.#values.size === 0) return;
    const keys = new Set([...named.values()].flatMap((rows) => rows.map(({ key }) => key)));
    for (const key of this.#values.keys()) if (!keys.has(key)) this.#values.delete(key);
  }

  /**
   * Returns the slot whose value to request from an acceptor, possibly again; undefined when no value that it named is
   * missing.
   */
  ask(acceptor: number): Slot | undefined {
    const missing = this.#missing(acceptor);
    const others = new Set([...this.#asked].filter(([other]) => other !== acceptor).map(([, key]) => key));
    // Prefer a value that was not requested from another acceptor. That acceptor may never send it, so the value is
    // requested again when nothing else is missing.
    const next = missing.find(({ key }) => !others.has(key)) ?? missing[0];
    if (next !== undefined) this.#asked.set(acceptor, next.key);
    return next?.slot;
  }

  /**
   * Like `ask`, but returns undefined until the acceptor has sent the last requested value. So it sends one at a time.
   */
  askNext(acceptor: number): Slot | undefined {
    const asked = this.#asked.get(acceptor);
    const isAwaited = this.#missing(acceptor).some(({ key }) => key === asked);
    return isAwaited ? undefined : this.ask(acceptor);
  }

  /**
   * Takes a value from an acceptor that reported a vote for it. Returns whether the value was missing and belongs to
   * such a vote.
   */
  take(acceptor: number, { slot, value }: Payload): boolean {
    const key = keyOf(this.#digest(value));
    const isNamed = this.#named.get(acceptor)?.some((each) => each.slot === slot && each.key === key) === true;
    if (!isNamed || this.value(key) !== undefined) return false;
    this.#values.set(key, keptBytes(value));
    return true;
  }

  /** The value with this digest key, if it has arrived. */
  value(key: string): Value | undefined {
    return key === this.#noOpKey ? noOp : this.#values.get(key);
  }

  #missing(acceptor: number): readonly NamedSlot[] {
    return (this.#named.get(acceptor) ?? []).filter(({ key }) => this.value(key) === undefined);
  }
}
