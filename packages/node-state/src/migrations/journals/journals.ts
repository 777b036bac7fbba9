/**
 * The machines as replicas kept them in memory, before they were rows. Epochs and parts have the rules of `MachineData`.
 *
 *     claim      kind u8 | the present epoch integer | nonce integer
 *     part       kind u8 | epoch integer | number integer | 1 if it ends its batch u8 | bytes of a list of items
 *
 *     snapshot   epoch integer | nonce integer | parts integer | the parts of an incomplete batch bytes | a list of items
 */
import { PartsReader, RefusalError, type RanRequest } from "@synod/replica/internal";
import { ValueWriter } from "@synod/values/internal";
import { ByteWriter, type ByteReader } from "@synod/wire";
import { Blocks } from "./blocks.ts";
import {
  endOfList,
  readClock,
  readItems,
  readReply,
  writeClock,
  type Item,
  type Summary,
} from "@synod/executor/internal";
import { Journal } from "./journal.ts";

export const journalKind = { claim: 45, part: 46 } as const;

const noReplies: readonly RanRequest[] = [];

export class Journals {
  epoch = 0;
  nonce = 0;
  /** The number of parts that this epoch has applied. */
  parts = 0;
  readonly byName = new Map<string, Journal>();
  #nowMs = 0;
  #incomplete: Blocks | undefined;
  #replies: RanRequest[] = [];

  static takes(kind: number | undefined): boolean {
    return kind === journalKind.claim || kind === journalKind.part;
  }

  /** The latest time that a command has seen. */
  get nowMs(): number {
    return this.#nowMs;
  }

  get names(): Iterable<string> {
    return this.byName.keys();
  }

  get isEmpty(): boolean {
    return this.byName.size === 0;
  }

  /** What all machines count for the quota. */
  get sizeBytes(): number {
    let sum = 0;
    for (const { summary } of this.byName.values()) sum += summary.sizeBytes;
    return sum;
  }

  summaryOf(name: string): Summary | undefined {
    return this.byName.get(name)?.summary;
  }

  /** @throws RefusalError, DecodeError */
  apply(command: ByteReader): void {
    const kind = command.u8("kind");
    const epoch = command.integer("epoch");
    const number = command.integer("number");
    if (epoch !== this.epoch) throw new RefusalError("another executor has taken charge");
    if (kind === journalKind.claim) return this.#beginEpoch(number);
    if (number !== this.parts + 1) throw new RefusalError("it is not the next part");
    const isLast = command.flag("is last");
    const bytes = command.raw(command.remaining, "part");
    this.parts = number;
    if (!isLast) return void (this.#incomplete ??= new Blocks()).append(bytes);
    const batch = [...(this.#incomplete?.parts ?? []), bytes];
    this.#incomplete = undefined;
    for (const item of readItems(new PartsReader(batch))) this.#applyItem(item);
  }

  /** See `StateMachine.takeReplies`. */
  takeReplies(): readonly RanRequest[] {
    return this.#replies.length === 0 ? noReplies : this.#replies.splice(0);
  }

  /** Takes over a machine that replicas have run themselves. */
  adopt(name: string, version: number, roots: readonly object[], nowMs: number): void {
    const value = new ValueWriter(roots);
    const base = new ByteWriter();
    value.write(base, Infinity);
    const journal = new Journal(name, base.view());
    journal.summary = { version, sizeBytes: Math.round(value.sizeBytes), timers: Object(roots[1]).byId.size };
    this.byName.set(name, journal);
    this.#nowMs = Math.max(this.#nowMs, nowMs);
  }

  /** A list of items that gives all machines. Later changes do not affect it. */
  get items(): readonly Uint8Array[] {
    const time = new ByteWriter(32);
    writeClock(time, this.#nowMs);
    return [time.view(), ...[...this.byName.values()].flatMap(({ items }) => items), endOfList];
  }

  snapshot(): Iterable<Uint8Array> {
    const start = new ByteWriter(32);
    for (const number of [this.epoch, this.nonce, this.parts]) start.integer(number);
    start.u32(this.#incomplete?.sizeBytes ?? 0);
    return [start.view(), ...(this.#incomplete?.parts ?? []), ...this.items];
  }

  /** @throws DecodeError */
  static read(reader: PartsReader): Journals {
    const journals = new Journals();
    journals.epoch = reader.integer("epoch");
    journals.nonce = reader.integer("nonce");
    journals.parts = reader.integer("parts");
    journals.#incomplete = new Blocks().append(reader.bytes("incomplete batch"));
    for (const item of readItems(reader)) journals.#applyItem(item);
    return journals;
  }

  #beginEpoch(nonce: number): void {
    this.epoch = this.epoch + 1;
    this.nonce = nonce;
    this.parts = 0;
    this.#incomplete = undefined;
    for (const journal of this.byName.values()) journal.abandonRebase();
  }

  #applyItem(item: Item): void {
    const { kind, machine, body } = item;
    if (kind === "reply") this.#replies.push(readReply(body));
    else if (kind === "time") this.#nowMs = Math.max(this.#nowMs, readClock(body));
    else if (kind === "base") this.byName.set(machine, new Journal(machine, body));
    else if (kind === "remove") this.byName.delete(machine);
    else this.byName.get(machine)?.apply(item);
  }
}
