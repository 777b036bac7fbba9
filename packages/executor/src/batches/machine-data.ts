/**
 * What a replica keeps of all machines, and which executor may change it. An executor claims a new epoch, and numbers the parts of
 * its batches. A part counts only if it is the next one of the present epoch, because each batch depends on all before it. This is
 * the primary order of Zab (Junqueira, Reed and Serafini 2011, §III), on top of a log.
 *
 *     claim      kind u8 | the present epoch integer | nonce integer
 *     part       kind u8 | epoch integer | number integer | 1 if it ends its batch u8 | bytes of a list of items
 *
 *     snapshot   epoch integer | nonce integer | parts integer | position | their count u32 | the parts of an incomplete batch | a list of items
 *
 * The snapshot has only the position of the rows. So it stays small, and replicas still compare all rows by it.
 */
import { PartsReader, RefusalError, type RanRequest } from "@synod/replica/internal";
import {
  noRows,
  positionBytes,
  positionOf,
  writePosition,
  type Position,
  type ReplicaRows,
} from "@synod/rows/internal";
import { ByteWriter, type ByteReader } from "@synod/wire";
import {
  beginItem,
  endOfList,
  readClock,
  readItems,
  readReply,
  readSummary,
  writeClock,
  writeSummary,
} from "./items.ts";
import type { Item, Summary } from "./items.ts";

export const batchKind = { claim: 63, part: 64 } as const;

export interface BatchPart {
  readonly epoch: number;
  /** The first part of an epoch has the number 1. */
  readonly number: number;
  readonly isLast: boolean;
  readonly bytes: Uint8Array;
}

/** @param nonce lets the executor recognise its own epoch */
export function encodeClaim(command: ByteWriter, presentEpoch: number, nonce: number): void {
  command.u8(batchKind.claim);
  command.integer(presentEpoch);
  command.integer(nonce);
}

export function encodePart(command: ByteWriter, { epoch, number, isLast, bytes }: BatchPart): void {
  command.u8(batchKind.part);
  command.integer(epoch);
  command.integer(number);
  command.u8(Number(isLast));
  command.raw(bytes);
}

const noReplies: readonly RanRequest[] = [];

export class MachineData {
  readonly rows: ReplicaRows;
  epoch = 0;
  nonce = 0;
  /** The number of parts that this epoch has applied. */
  parts = 0;
  position: Position = noRows;
  /** The latest time that a command has seen. */
  nowMs = 0;
  /** Gets each batch that was applied. The bytes are valid only during the call. */
  onBatch: ((batch: readonly Uint8Array[]) => void) | undefined;
  /** For the quota, and to find a leader that has the code. Executors read the same from their rows. */
  readonly summaries = new Map<string, Summary>();
  #incomplete: Uint8Array[] = [];
  #replies: RanRequest[] = [];

  constructor(rows: ReplicaRows) {
    this.rows = rows;
  }

  static takes(kind: number | undefined): boolean {
    return kind === batchKind.claim || kind === batchKind.part;
  }

  get names(): Iterable<string> {
    return this.summaries.keys();
  }

  get isEmpty(): boolean {
    return this.summaries.size === 0;
  }

  /** What the objects of all machines count for the quota. */
  get sizeBytes(): number {
    let sum = 0;
    for (const { sizeBytes } of this.summaries.values()) sum += sizeBytes;
    return sum;
  }

  summaryOf(name: string): Summary | undefined {
    return this.summaries.get(name);
  }

  /** @throws RefusalError, DecodeError */
  apply(command: ByteReader): void {
    const kind = command.u8("kind");
    const epoch = command.integer("epoch");
    const number = command.integer("number");
    if (epoch !== this.epoch) throw new RefusalError("another executor has taken charge");
    if (kind === batchKind.claim) return this.#beginEpoch(number);
    if (number !== this.parts + 1) throw new RefusalError("it is not the next part");
    const isLast = command.flag("is last");
    const bytes = command.raw(command.remaining, "part");
    this.parts = number;
    if (!isLast) return void this.#incomplete.push(new Uint8Array(bytes));
    const batch = [...this.#incomplete, bytes];
    this.#incomplete = [];
    for (const item of readItems(new PartsReader(batch))) this.applyItem(item);
    this.onBatch?.(batch);
  }

  /** @throws DecodeError */
  applyItem({ kind, machine, body }: Item): void {
    if (kind === "reply") this.#replies.push(readReply(body));
    else if (kind === "time") this.nowMs = Math.max(this.nowMs, readClock(body));
    else if (kind === "summary") this.summaries.set(machine, readSummary(body));
    else if (kind === "remove") this.summaries.delete(machine);
    else if (kind === "rows") {
      this.position = positionOf(body);
      this.rows.add(body);
    }
  }

  /** See `StateMachine.takeReplies`. */
  takeReplies(): readonly RanRequest[] {
    return this.#replies.length === 0 ? noReplies : this.#replies.splice(0);
  }

  /** A list of items with all that a new executor cannot read from the store. Later changes do not affect it. */
  get feed(): readonly Uint8Array[] {
    const start = new ByteWriter(32);
    writeClock(start, this.nowMs);
    const blocks = this.rows.feed.flatMap((block) => {
      const item = new ByteWriter(16);
      beginItem(item, "rows", "", block.length);
      return [item.view(), block];
    });
    return [start.view(), ...blocks, endOfList];
  }

  snapshot(): Iterable<Uint8Array> {
    const start = new ByteWriter(64);
    for (const number of [this.epoch, this.nonce, this.parts]) start.integer(number);
    writePosition(start, this.position);
    start.u32(this.#incomplete.length);
    for (const part of this.#incomplete) start.bytes(part);
    writeClock(start, this.nowMs);
    for (const [name, summary] of this.summaries) writeSummary(start, name, summary);
    start.raw(endOfList);
    return [start.view()];
  }

  /** It leaves the rows as they are. @throws DecodeError */
  static read(reader: PartsReader, rows: ReplicaRows): MachineData {
    const data = new MachineData(rows);
    data.epoch = reader.integer("epoch");
    data.nonce = reader.integer("nonce");
    data.parts = reader.integer("parts");
    data.position = positionOf(reader.raw(positionBytes, "position"));
    for (let left = reader.u32("incomplete parts"); left > 0; left--) {
      data.#incomplete.push(new Uint8Array(reader.bytes("incomplete part")));
    }
    for (const item of readItems(reader)) if (item.kind === "time" || item.kind === "summary") data.applyItem(item);
    return data;
  }

  #beginEpoch(nonce: number): void {
    this.epoch += 1;
    this.nonce = nonce;
    this.parts = 0;
    this.#incomplete = [];
  }
}
