/**
 * Reads messages with the reader of protobufjs. Its `Type.decode` would not do for requests: it has no limit on the number of values, allows
 * fewer levels than etcd, and skips a field of the wrong wire type, so that a put could lose its value.
 */
import protobuf, { type Long, type Reader } from "protobufjs/minimal.js";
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
  try {
    return new MessageReader(bytes, maxFields).message(type, bytes.length, 0) as Read;
  } catch (failure) {
    if (failure instanceof TooManyFields || !(failure instanceof Error)) throw failure;
    throw new MalformedMessage(failure instanceof RangeError ? "unexpected EOF" : failure.message, { cause: failure });
  }
}

class MessageReader {
  readonly #reader: Reader;
  #fieldsLeft: number;

  constructor(bytes: Buffer, maxFields: number) {
    this.#reader = protobuf.Reader.create(bytes);
    this.#fieldsLeft = maxFields;
  }

  message(type: MessageType, end: number, level: number): unknown {
    if (level > mostLevels) throw new Error(`more than ${mostLevels} messages within each other`);
    const read: Record<string, unknown> = { ...(type.empty as object) };
    while (this.#isBefore(end)) {
      const tag = this.#reader.tag();
      const number = tag >>> 3;
      const wireType = tag & 7;
      const field = type.byNumber.get(number);
      if (field === undefined) this.#reader.skipType(wireType, 0, number);
      else if (!field.isRepeated) read[field.name] = this.#value(field, wireType, level);
      else {
        if (read[field.name] === field.absent) read[field.name] = [];
        this.#elements(read[field.name] as unknown[], field, wireType, level);
      }
    }
    return read;
  }

  /** Several numbers may be packed into one field. */
  #elements(list: unknown[], field: NamedField, wireType: number, level: number): void {
    if (wireType === wire.lengthDelimited && field.wire === wire.varint) {
      for (const end = this.#end(); this.#isBefore(end);) list.push(this.#value(field, field.wire, level));
    } else list.push(this.#value(field, wireType, level));
  }

  #value(field: NamedField, wireType: number, level: number): unknown {
    if (wireType !== field.wire) throw new Error(`wrong wireType = ${wireType} for field ${field.name}`);
    if (--this.#fieldsLeft < 0) throw new TooManyFields();
    switch (field.kind) {
      case "message":
        return this.message(field.inner(), this.#end(), level + 1);
      case "bytes":
        return this.#reader.bytes();
      case "string":
        return this.#reader.string();
      case "bool":
        return this.#reader.bool();
      case "uint32":
        return this.#reader.uint32();
      case "enum":
        return field.names[this.#reader.int32()] ?? "unrecognized";
      case "int64":
        return clamped(protobuf.util.LongBits.from(this.#reader.int64()).toNumber());
      case "exactInt64":
        return exact(BigInt.asIntN(64, unsigned(this.#reader.int64())));
      case "id":
        return unsigned(this.#reader.uint64());
    }
  }

  /** Reads the length of a field, and returns where the field ends. */
  #end(): number {
    return this.#reader.size() + this.#reader.pos;
  }

  #isBefore(end: number): boolean {
    if (this.#reader.pos > end) throw new RangeError("a field is longer than its message");
    return this.#reader.pos < end;
  }
}

function unsigned({ low, high }: Long): bigint {
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0);
}
