/**
 * A batch of an executor is a list of items.
 *
 *     list      for each item: kind u32 | machine text | body bytes; then 0 u32
 *
 *     rows      of no machine: a block of rows
 *     summary   version u32 | estimated memory in bytes integer | timers u32
 *     remove    no body
 *     time      of no machine: the executor's clock integer
 *     reply     of no machine: client u32 | reply to u32 | session integer | sequence integer | acknowledged integer | reply
 *
 * The other kinds are only in earlier logs and snapshots.
 */
import type { PartsReader, RanRequest } from "@synod/replica/internal";
import { ByteReader, type ByteWriter } from "@synod/wire";

const kinds = [
  undefined,
  "base",
  "writes",
  "summary",
  "rebase",
  "piece",
  "rebased",
  "remove",
  "time",
  "reply",
  "rows",
] as const;
export type ItemKind = NonNullable<(typeof kinds)[number]>;

export interface Item {
  readonly kind: ItemKind;
  readonly machine: string;
  readonly body: Uint8Array;
}

/** What replicas know about a machine without reading its data. */
export interface Summary {
  readonly version: number;
  /** The estimated memory of its objects in an executor. This counts for the quota. */
  readonly sizeBytes: number;
  readonly timers: number;
}

export const endOfList: Uint8Array = new Uint8Array(4);

/** Writes an item up to its body. */
export function beginItem(writer: ByteWriter, kind: ItemKind, machine: string, bodyBytes = 0): void {
  writer.u32(kinds.indexOf(kind));
  writer.text(machine);
  writer.u32(bodyBytes);
}

export function writeItem(writer: ByteWriter, kind: ItemKind, machine: string, body: Uint8Array): void {
  beginItem(writer, kind, machine, body.length);
  writer.raw(body);
}

export function writeSummary(writer: ByteWriter, machine: string, { version, sizeBytes, timers }: Summary): void {
  beginItem(writer, "summary", machine, 16);
  writer.u32(version);
  writer.integer(Math.max(0, Math.round(sizeBytes)));
  writer.u32(timers);
}

export function writeClock(writer: ByteWriter, nowMs: number): void {
  beginItem(writer, "time", "", 8);
  writer.integer(nowMs);
}

export function writeReply(writer: ByteWriter, request: Omit<RanRequest, "reply">, reply: Uint8Array): void {
  beginItem(writer, "reply", "", 32 + reply.length);
  writer.u32(request.client);
  writer.u32(request.replyTo);
  writer.integer(request.session);
  writer.integer(request.sequence);
  writer.integer(request.acknowledged);
  writer.raw(reply);
}

/** Reads one list. @throws DecodeError */
export function* readItems(reader: PartsReader): Generator<Item, undefined> {
  for (let number = reader.u32("kind of item"); number !== 0; number = reader.u32("kind of item")) {
    const kind = kinds[number];
    if (kind === undefined) throw reader.error("kind of item", `a number below ${kinds.length}`);
    yield { kind, machine: reader.text("machine"), body: reader.bytes("item") };
  }
  return undefined;
}

export function readSummary(body: Uint8Array): Summary {
  const reader = new ByteReader(body);
  return { version: reader.u32("version"), sizeBytes: reader.integer("size"), timers: reader.u32("timers") };
}

export function readClock(body: Uint8Array): number {
  return new ByteReader(body).integer("time");
}

export function readReply(body: Uint8Array): RanRequest {
  const reader = new ByteReader(body);
  return {
    client: reader.u32("client"),
    replyTo: reader.u32("reply to"),
    session: reader.integer("session"),
    sequence: reader.integer("sequence"),
    acknowledged: reader.integer("acknowledged"),
    reply: new Uint8Array(reader.raw(reader.remaining, "reply")),
  };
}
