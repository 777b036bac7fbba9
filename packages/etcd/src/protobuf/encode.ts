/**
 * Writes messages in the binary format of Protocol Buffers. A message is written from its end to its beginning, so that the length
 * of an inner message is known when it is needed.
 */
import { stepCount } from "../in-steps.ts";
import { putUint32 } from "../uint32.ts";
import { wire, type List, type MessageType, type NamedField } from "./message.ts";
import { putVarint, varintBytes } from "./varint.ts";
import { unpooled } from "../unpooled.ts";

/** The first size of the buffer, and the largest that is kept between messages. A larger message keeps its buffer. */
const usualBytes = 64 * 1024;
const maxKeptBytes = 8 * 1024 * 1024;

const frameHeadBytes = 5;

/** Up to this size, a copy of a shared message costs less than sending it as a part of its own. */
const maxCopiedBytes = 4096;

const encodedKey = Symbol("encoded");

/** A message that is a part of many others, with its bytes once it was written. */
interface Shared {
  [encodedKey]?: Uint8Array | null;
}

/** Marks a short message that is a part of many others, so that its bytes can be used again. It must not change afterwards. */
export function shared<Written extends object>(message: Written): Written {
  // The property is not enumerable, because a changed copy must not have it.
  return encodedKey in message ? message : Object.defineProperty(message, encodedKey, { value: null, writable: true });
}

/** An inner message of which only the bytes are known. It cannot be written as JSON. */
export function alreadyEncoded(bytes: Uint8Array): object {
  return { [encodedKey]: bytes };
}

const tooLong = new RangeError("the message is too long to be encoded at once");

/** Splits a bigint without allocating memory. */
const halves = new DataView(new ArrayBuffer(8));

class Writer {
  #bytes = Buffer.allocUnsafeSlow(usualBytes);
  /** The offset of the first written byte. Everything behind it is written. */
  #start = usualBytes;

  #maxBytes = Infinity;
  #elementsLeft = Infinity;

  /** Starts a new message, even if the last one could not be written completely. If it must be short, methods may throw `tooLong`. */
  begin(mustBeShort = false): void {
    this.#maxBytes = mustBeShort ? maxKeptBytes : Infinity;
    this.#elementsLeft = mustBeShort ? stepCount : Infinity;
    this.#start = this.#bytes.length;
  }

  get length(): number {
    return this.#bytes.length - this.#start;
  }

  message(type: MessageType, message: object): void {
    const values = message as Readonly<Record<string, unknown>>;
    for (let index = type.fields.length - 1; index >= 0; index--) {
      const field = type.fields[index];
      if (field === undefined) continue;
      const value = values[field.name];
      if (value === undefined) continue;
      if (field.isRepeated) this.#list(field, value as List);
      else this.field(field, value);
    }
  }

  #list(field: NamedField, list: List): void {
    this.#elementsLeft -= list.length;
    if (this.#elementsLeft < 0) throw tooLong;
    for (let index = list.length - 1; index >= 0; index--) this.value(field, list.at(index));
  }

  #inner(type: MessageType, message: Shared): void {
    const encoded = message[encodedKey];
    if (encoded instanceof Uint8Array) return this.raw(encoded);
    const end = this.length;
    this.message(type, message);
    if (encoded === null) message[encodedKey] = this.#copy(this.length - end);
  }

  /** A field with its default value is left out. */
  field(field: NamedField, value: unknown): void {
    if (field.kind === "bytes" ? (value as Uint8Array).length > 0 : value !== field.absent) this.value(field, value);
  }

  value(field: NamedField, value: unknown): void {
    if (field.kind === "enum") this.#varint(Math.max(field.names.indexOf(value as string), 0));
    else if (typeof value === "bigint") this.#bigint(value);
    else if (field.wire === wire.varint) this.#varint(Number(value));
    else {
      const end = this.length;
      if (field.kind === "message") this.#inner(field.inner(), value as object);
      else if (field.kind === "string") this.text(value as string);
      else this.raw(value as Uint8Array);
      this.#varint(this.length - end);
    }
    this.#varint(field.number * 8 + field.wire);
  }

  /** The bytes before the content of a field that has a length. */
  fieldHead(field: NamedField, sizeBytes: number): void {
    this.#varint(sizeBytes);
    this.#varint(field.number * 8 + field.wire);
  }

  text(text: string): void {
    const length = Buffer.byteLength(text);
    this.#reserve(length);
    this.#bytes.write(text, this.#start, "utf8");
  }

  raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#start);
  }

  /** The header of a gRPC message: not compressed, and its length. */
  frameHead(): void {
    const { length } = this;
    this.#reserve(frameHeadBytes);
    this.#bytes[this.#start] = 0;
    putUint32(this.#bytes, this.#start + 1, length);
  }

  #varint(number: number): void {
    if (number < 0) return this.#bigint(BigInt(number));
    // Most tags, lengths and numbers have one byte.
    if (number < 128 && this.#start > 0) {
      this.#start -= 1;
      this.#bytes[this.#start] = number;
      return;
    }
    let length = 1;
    for (let rest = number; rest > 127; rest = Math.floor(rest / 128)) length += 1;
    this.#reserve(length);
    let at = this.#start;
    for (; number > 127; number = Math.floor(number / 128)) this.#bytes[at++] = (number % 128) | 128;
    this.#bytes[at] = number;
  }

  /** A negative number is written as an unsigned one of 64 bits. */
  #bigint(number: bigint): void {
    halves.setBigUint64(0, number);
    const high = halves.getUint32(0);
    const low = halves.getUint32(4);
    this.#reserve(varintBytes(low, high));
    putVarint(this.#bytes, this.#start, low, high);
  }

  #reserve(length: number): void {
    if (length > this.#start) {
      const written = this.length;
      if (written + length > this.#maxBytes) throw tooLong;
      const larger = Buffer.allocUnsafeSlow(Math.min(2 * this.#bytes.length + length, this.#maxBytes));
      this.#bytes.copy(larger, larger.length - written, this.#start);
      this.#bytes = larger;
      this.#start = larger.length - written;
    }
    this.#start -= length;
  }

  take(): Buffer {
    if (this.#bytes.length <= maxKeptBytes) return this.#copy(this.length);
    const taken = this.#bytes.subarray(this.#start);
    this.#bytes = Buffer.allocUnsafeSlow(usualBytes);
    return taken;
  }

  /** The bytes that were written last. */
  #copy(length: number): Buffer {
    const copy = Buffer.allocUnsafe(length);
    this.#bytes.copy(copy, 0, this.#start, this.#start + length);
    return copy;
  }
}

const writer = new Writer();

export function encode<Written>(type: MessageType<unknown, Written>, message: Written): Buffer {
  writer.begin();
  writer.message(type, message as object);
  return writer.take();
}

/** The same for a message that is sent again and again, and never changes. */
export function encodeOnce<Written>(type: MessageType<unknown, Written>, message: Written): Uint8Array {
  return ((message as Shared)[encodedKey] ??= unpooled(encode(type, message)));
}

/** A message in the format of gRPC, with its length in front. */
export function encodeFrame<Written>(type: MessageType<unknown, Written>, message: Written): Buffer {
  writer.begin();
  writer.message(type, message as object);
  writer.frameHead();
  return writer.take();
}

/**
 * The same for a message that consists of the fields of two encoded ones. Protocol Buffers reads messages that follow each other as one.
 * If the first is long, the frame comes in parts and refers to its bytes, because thousands of frames may contain them.
 */
export function joinEncoded(first: Uint8Array, second: Uint8Array): Buffer | readonly Uint8Array[] {
  const length = first.length + second.length;
  const isLong = first.length > maxCopiedBytes;
  const frame = Buffer.allocUnsafe(frameHeadBytes + (isLong ? 0 : length));
  frame[0] = 0;
  putUint32(frame, 1, length);
  // Clients end a connection that sends many empty parts.
  if (isLong) return second.length === 0 ? [frame, first] : [frame, first, second];
  frame.set(first, frameHeadBytes);
  frame.set(second, frameHeadBytes + first.length);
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
  writer.begin(true);
  try {
    writer.message(type, message as object);
    if (before !== undefined) writer.raw(before);
    writer.frameHead();
    return writer.take();
  } catch (failure) {
    if (failure !== tooLong) throw failure;
    return undefined;
  }
}

/** The same for one element of a repeated field. */
export function encodeIfShort(field: NamedField, value: unknown): Buffer | undefined {
  writer.begin(true);
  try {
    writer.value(field, value);
    return writer.take();
  } catch (failure) {
    if (failure !== tooLong) throw failure;
    return undefined;
  }
}

export function encodeField(field: NamedField, value: unknown): Buffer {
  writer.begin();
  writer.field(field, value);
  return writer.take();
}

export function encodeFieldHead(field: NamedField, sizeBytes: number): Buffer {
  writer.begin();
  writer.fieldHead(field, sizeBytes);
  return writer.take();
}
