/**
 * Checks the rules for plain messages. A member delivers each message that it accepted from a client once or never, in
 * the order in which it accepted them, and never after it has refused the message. If a client learns that all members
 * have its message, the message must be delivered. Clients that follow a member receive every delivered message in that
 * order.
 */
import type { Value } from "@synod/protocol";
import { isPlain, type Delivered, type Publish } from "@synod/protocol/internal/derecho";
import { byteString } from "@synod/wire/internal";
import type { Report } from "../base/violation.ts";
import { sameValue } from "./values.ts";

/** The values delivered in each slot, including plain messages. */
export interface DeliveredValues {
  readonly chosenThrough: number;
  valueIn(slot: number): Value | undefined;
}

/** A message that a member has accepted. The network may deliver it to the member twice. */
interface Taken {
  /** The member, in one of its lives. */
  readonly by: string;
  readonly number: number;
}

export class PlainMessagesChecker {
  readonly #report: Report;
  readonly #values: DeliveredValues;
  /** The messages, by client and sequence number. */
  readonly #asked = new Map<string, string>();
  /** Messages of which the client knows that all members have them, by client and sequence number. */
  readonly #toldHeld = new Set<string>();
  /** For each message, the members that have accepted it and not delivered it yet, in that order. */
  readonly #taken = new Map<string, Taken[]>();
  #takes = 0;
  /** For each message, the last slot in which it was delivered. */
  readonly #slots = new Map<string, number>();
  /** For each member in one of its lives, the number of its last delivered message. */
  readonly #last = new Map<string, number>();
  #shownThrough = 0;
  /** For each slot, the view in which a member reported it as delivered. */
  readonly #views = new Map<number, string>();

  constructor(values: DeliveredValues, report: Report) {
    this.#values = values;
    this.#report = report;
  }

  /** The number of delivered messages. */
  get delivered(): number {
    return this.#slots.size;
  }

  asks(client: number, { sequence, value }: Publish): void {
    this.#asked.set(`${client} ${sequence}`, byteString(value));
  }

  /** A member accepts a message, and is responsible for it from now on. */
  takes(by: string, { value }: Publish): void {
    this.#takes += 1;
    const text = byteString(value);
    this.#taken.set(text, [...(this.#taken.get(text) ?? []), { by, number: this.#takes }]);
  }

  /** The member informs the client that it refuses this message and will never deliver it. */
  givesBack(by: string, client: number, sequence: number): void {
    const taken = this.#taken.get(this.#asked.get(`${client} ${sequence}`) ?? "");
    const index = taken?.findLastIndex((one) => one.by === by) ?? -1;
    if (index >= 0) taken?.splice(index, 1);
  }

  /** Examines the slots that were delivered since the last call. */
  advance(): void {
    while (this.#shownThrough < this.#values.chosenThrough) {
      this.#shownThrough += 1;
      const value = this.#values.valueIn(this.#shownThrough);
      if (value !== undefined && isPlain(value)) this.#delivers(this.#shownThrough, byteString(value));
    }
  }

  /** A client learns that all members have its message. They may deliver it later, but they must. */
  tellsHeld(client: number, sequence: number): void {
    this.#toldHeld.add(`${client} ${sequence}`);
  }

  /** Called when all members are idle. */
  finish(): void {
    this.advance();
    for (const name of this.#toldHeld) {
      const value = this.#asked.get(name);
      if (value !== undefined && this.#slots.has(value)) continue;
      const [client, sequence] = name.split(" ");
      this.#report(
        "once",
        `client ${client} learned that all members hold its message ${sequence}, but no member delivers it`,
      );
    }
  }

  /** A client that follows a member receives the messages delivered from a slot on. */
  tells(who: string, { from, next, values, view, members }: Delivered): void {
    const expected: Value[] = [];
    const told = `view ${view} of ${members.map(({ node }) => node).join(", ")}`;
    for (let slot = from; slot < next; slot++) {
      const value = this.#values.valueIn(slot);
      if (value === undefined || !isPlain(value)) continue;
      expected.push(value);
      const known = view === 0 ? told : (this.#views.get(slot) ?? told);
      if (known !== told) this.#report("order", `${who} reports ${told} for slot ${slot}, and others report ${known}`);
      if (view > 0) this.#views.set(slot, known);
    }
    const isAll = next <= this.#values.chosenThrough + 1 && values.length === expected.length;
    if (isAll && values.every(({ value }, index) => sameValue(value, expected[index] ?? value))) return;
    const what = `${values.length} plain messages of slots ${from} to ${next - 1}`;
    this.#report("order", `${who} reports ${what}, but ${expected.length} others were delivered`);
  }

  #delivers(slot: number, value: string): void {
    const before = this.#slots.get(value);
    this.#slots.set(value, slot);
    const taken = this.#taken.get(value) ?? [];
    if (taken.length === 0) {
      const where = before === undefined ? "which no member took" : `which slot ${before} had`;
      return this.#report("once", `slot ${slot} has a plain message ${where}`);
    }
    // The message may have been accepted, refused and accepted again.
    const index = taken.findIndex(({ by, number }) => number > (this.#last.get(by) ?? 0));
    const [one] = taken.splice(index, 1);
    if (one === undefined) return;
    if (index < 0) this.#report("turns", `slot ${slot} has a plain message that ${one.by} took before an earlier one`);
    this.#last.set(one.by, one.number);
  }
}
