/** Writes messages with the writer of protobufjs. */
import protobuf, { type Long, type Writer } from "protobufjs/minimal.js";
import { stepCount } from "../scheduler.ts";
import { putUint32 } from "../uint32.ts";
import { unpooled } from "../unpooled.ts";
import { isLeftOut, type List, type MessageType, type NamedField } from "./message.ts";

/** The most bytes that are encoded without a pause. A writer that has grown beyond them is not used again. */
const maxShortBytes = 8 * 1024 * 1024;

/** The header of a gRPC message: not compressed, and room for its length. */
const frameHead = new Uint8Array(5);

/** Up to this size, a copy of a shared message costs less than sending it as a part of its own. */
const maxCopiedBytes = 4096;

const encodedKey = Symbol("encoded");

interface Encoded {
  [encodedKey]?: Uint8Array;
}

/** An inner message of which only the bytes are known. It cannot be written as JSON. */
export function alreadyEncoded(bytes: Uint8Array): object {
  return { [encodedKey]: bytes };
}

const tooLong = new RangeError("the message is too long to be encoded at once");

/** The writer of the last message. A new one would have to grow again. */
let spare: Writer | undefined;

/** Writes one message. If it must be short, methods may throw `tooLong`. */
class MessageWriter {
  readonly #writer = spare ?? protobuf.Writer.create();
  #bytesLeft: number;
  #elementsLeft: number;

  constructor(mustBeShort = false) {
    spare = undefined;
    this.#bytesLeft = mustBeShort ? maxShortBytes : Infinity;
    this.#elementsLeft = mustBeShort ? stepCount : Infinity;
  }

  message(type: MessageType, message: unknown): this {
    for (const field of type.fields) this.field(field, (message as Readonly<Record<string, unknown>>)[field.name]);
    return this;
  }

  field(field: NamedField, value: unknown): this {
    if (isLeftOut(field, value)) return this;
    if (!field.isRepeated) return this.value(field, value);
    const list = value as List;
    if ((this.#elementsLeft -= list.length) < 0) throw tooLong;
    for (let index = 0; index < list.length; index++) this.value(field, list.at(index));
    return this;
  }

  value(field: NamedField, value: unknown): this {
    const writer = this.#writer.uint32(field.number * 8 + field.wire);
    if (field.kind === "message") {
      const encoded = (value as Encoded)[encodedKey];
      writer.fork();
      if (encoded === undefined) this.message(field.inner(), value);
      else this.raw(encoded);
      writer.ldelim();
    } else if (field.kind === "bytes") {
      writer.uint32((value as Uint8Array).length);
      this.raw(value as Uint8Array);
    } else if (field.kind === "string") writer.string(value as string);
    else if (field.kind === "bool") writer.bool(value as boolean);
    else if (field.kind === "enum") writer.uint32(Math.max(field.names.indexOf(value as string), 0));
    else writer.int64(typeof value === "bigint" ? longOf(value) : (value as number));
    return this;
  }

  raw(bytes: Uint8Array): this {
    if ((this.#bytesLeft -= bytes.length) < 0) throw tooLong;
    this.#writer.raw(bytes);
    return this;
  }

  finish(): Buffer {
    const bytes = this.#writer.finish() as Buffer;
    if (bytes.length <= maxShortBytes) spare = this.#writer.reset();
    return bytes;
  }
}

/** Splits a bigint without allocating memory. */
const halves = new DataView(new ArrayBuffer(8));

function longOf(number: bigint): Long {
  halves.setBigUint64(0, number);
  return { high: halves.getInt32(0), low: halves.getInt32(4), unsigned: true };
}

export function encode<Written>(type: MessageType<unknown, Written>, message: Written): Buffer {
  return new MessageWriter().message(type, message).finish();
}

/** The same for a message that is sent again and again, and never changes. */
export function encodeOnce<Written>(type: MessageType<unknown, Written>, message: Written): Uint8Array {
  return ((message as Encoded)[encodedKey] ??= unpooled(encode(type, message)));
}

/** A message in the format of gRPC, with its length in front. */
export function encodeFrame<Written>(type: MessageType<unknown, Written>, message: Written): Buffer {
  return withLength(new MessageWriter().raw(frameHead).message(type, message).finish());
}

function withLength(frame: Buffer): Buffer {
  putUint32(frame, 1, frame.length - frameHead.length);
  return frame;
}

/**
 * The same for a message that consists of the fields of two encoded ones. Protocol Buffers reads messages that follow each other as one.
 * If the first is long, the frame comes in parts and refers to its bytes, because thousands of frames may contain them.
 */
export function joinEncoded(first: Uint8Array, second: Uint8Array): Buffer | readonly Uint8Array[] {
  const length = first.length + second.length;
  const isLong = first.length > maxCopiedBytes;
  const frame = Buffer.allocUnsafe(frameHead.length + (isLong ? 0 : length));
  frame[0] = 0;
  putUint32(frame, 1, length);
  // Clients end a connection that sends many empty parts.
  if (isLong) return second.length === 0 ? [frame, first] : [frame, first, second];
  frame.set(first, frameHead.length);
  frame.set(second, frameHead.length + first.length);
  return frame;
}

/**
 * Undefined if encoding the message at once would block the thread for too long.
 *
 * @param before further fields of the message, already encoded
 */
export function encodeFrameIfShort<Written>(
  type: MessageType<unknown, Written>,
  message: Written,
  before?: Uint8Array,
): Buffer | undefined {
  return ifShort((writer) => {
    writer.raw(frameHead);
    if (before !== undefined) writer.raw(before);
    return withLength(writer.message(type, message).finish());
  });
}

/** The same for one element of a repeated field. */
export function encodeIfShort(field: NamedField, value: unknown): Buffer | undefined {
  return ifShort((writer) => writer.value(field, value).finish());
}

function ifShort(write: (writer: MessageWriter) => Buffer): Buffer | undefined {
  try {
    return write(new MessageWriter(true));
  } catch (failure) {
    if (failure !== tooLong) throw failure;
    return undefined;
  }
}

export function encodeField(field: NamedField, value: unknown): Buffer {
  return new MessageWriter().field(field, value).finish();
}

/** The bytes before the content of a field that has a length. */
export function encodeFieldHead({ number, wire }: NamedField, sizeBytes: number): Buffer {
  return protobuf.Writer.create()
    .uint32(number * 8 + wire)
    .uint32(sizeBytes)
    .finish() as Buffer;
}
