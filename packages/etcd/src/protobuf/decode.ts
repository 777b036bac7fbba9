/** Reads messages from the binary format of Protocol Buffers. */
import { clamped, exact, wire, type MessageType, type NamedField } from "./message.ts";

/** The bytes are not a valid message of the expected type. */
export class MalformedMessage extends Error {
  override readonly name = "MalformedMessage";
}

/** How deeply messages may be nested. Each nested transaction has two levels. */
export const mostLevels = 600;

/** The message has more fields than the reader accepts. */
export class TooManyFields extends Error {
  override readonly name = "TooManyFields";
}

/** @param maxFields includes the fields of inner messages, and each element of a repeated field */
export function decode<Read>(type: MessageType<Read, unknown>, bytes: Buffer, maxFields = Infinity): Read {
  return new Reader(bytes, maxFields).message(type, bytes.length, 0) as Read;
}

class Reader {
  readonly #bytes: Buffer;
  #at = 0;
  /** The two halves of the last number. */
  #low = 0;
  #high = 0;

  readonly #maxFields: number;
  #fields = 0;

  constructor(bytes: Buffer, maxFields: number) {
    this.#bytes = bytes;
    this.#maxFields = maxFields;
  }

  message(type: MessageType, end: number, level: number): unknown {
    if (level > mostLevels) throw new MalformedMessage(`more than ${mostLevels} messages within each other`);
    const read: Record<string, unknown> = { ...(type.empty as object) };
    while (this.#at < end) {
      const tag = this.#number(end);
      const field = type.byNumber.get(Math.floor(tag / 8));
      const wireType = tag & 7;
      if (tag < 8) throw new MalformedMessage(`illegal tag ${tag}`);
      if (field === undefined) this.#skip(wireType, end);
      else if (field.isRepeated) this.#element(read, field, wireType, end, level);
      else {
        this.#expect(field, wireType);
        read[field.name] = this.#value(field, end, level);
      }
    }
    return read;
  }

  #element(read: Record<string, unknown>, field: NamedField, wireType: number, end: number, level: number): void {
    let list = read[field.name] as unknown[];
    if (list === field.absent) read[field.name] = list = [];
    // Several numbers may be packed into one field.
    if (wireType === wire.lengthDelimited && field.wire === wire.varint) {
      const packedEnd = this.#endOf(end);
      while (this.#at < packedEnd) list.push(this.#value(field, packedEnd, level));
      return;
    }
    this.#expect(field, wireType);
    list.push(this.#value(field, end, level));
  }

  #expect(field: NamedField, wireType: number): void {
    if (wireType === field.wire) return;
    throw new MalformedMessage(`wrong wireType = ${wireType} for field ${field.name}`);
  }

  #value(field: NamedField, end: number, level: number): unknown {
    if (++this.#fields > this.#maxFields) throw new TooManyFields();
    switch (field.kind) {
      case "bytes":
        return this.#slice(end);
      case "string":
        return this.#slice(end).toString("utf8");
      case "message": {
        const innerEnd = this.#endOf(end);
        return this.message(field.inner(), innerEnd, level + 1);
      }
      case "bool":
        return this.#number(end) !== 0;
      case "int64":
        return clamped(this.#number(end));
      case "exactInt64":
        return exact(BigInt.asIntN(64, this.#unsigned(end)));
      case "uint32":
        this.#varint(end);
        return this.#low >>> 0;
      case "enum":
        return field.names[this.#number(end)] ?? "unrecognized";
      case "id":
        return this.#unsigned(end);
    }
  }

  #unsigned(end: number): bigint {
    this.#varint(end);
    if (this.#low === 0 && this.#high === 0) return 0n;
    return (BigInt(this.#high >>> 0) << 32n) | BigInt(this.#low >>> 0);
  }

  #slice(end: number): Buffer {
    const sliceEnd = this.#endOf(end);
    const slice = this.#bytes.subarray(this.#at, sliceEnd);
    this.#at = sliceEnd;
    return slice;
  }

  #endOf(end: number): number {
    const length = this.#number(end);
    if (length < 0 || length > end - this.#at) throw new MalformedMessage("unexpected EOF");
    return this.#at + length;
  }

  #number(end: number): number {
    // Most tags, lengths and numbers have one byte.
    const first = this.#bytes[this.#at] ?? 128;
    if (first < 128 && this.#at < end) {
      this.#at += 1;
      return first;
    }
    this.#varint(end);
    // The product below is a float, and V8 would then store all offsets as floats.
    if (this.#high === 0 && this.#low >= 0) return this.#low;
    return (this.#high | 0) * 2 ** 32 + (this.#low >>> 0);
  }

  #varint(end: number): void {
    this.#low = 0;
    this.#high = 0;
    for (let shift = 0; shift < 70; shift += 7) {
      if (this.#at >= end) throw new MalformedMessage("unexpected EOF");
      const byte = this.#bytes[this.#at++] ?? 0;
      const bits = byte & 127;
      if (shift < 32) this.#low |= bits << shift;
      if (shift === 28) this.#high = bits >>> 4;
      if (shift > 28) this.#high |= bits << (shift - 32);
      if (byte < 128) return;
    }
    throw new MalformedMessage("integer overflow");
  }

  #skip(wireType: number, end: number): void {
    if (wireType === wire.varint) return this.#varint(end);
    if (wireType === wire.lengthDelimited) {
      this.#at = this.#endOf(end);
      return;
    }
    const length = { [wire.fixed64]: 8, [wire.fixed32]: 4 }[wireType];
    if (length === undefined) throw new MalformedMessage(`illegal wireType ${wireType}`);
    if (length > end - this.#at) throw new MalformedMessage("unexpected EOF");
    this.#at += length;
  }
}
