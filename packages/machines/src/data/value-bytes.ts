/**
 * Plain data in bytes. An object that appears in two places is one object again after reading.
 *
 *     data      item | for each container, in the order of their first appearance: count u32 | items
 *     item      tag u8 | what the tag needs: a number, a text, bytes, or the number of an earlier object
 *
 * Nothing here is recursive, so the remaining stack of a thread never decides whether a value can be read.
 */
import { exactText, writeText } from "@synod/replica/internal";
import { ByteReader, DecodeError, type ByteWriter } from "@synod/wire";
import { fill, isObject, itemsOf, kindOf, kinds, newContainer, requirePlain, type Kind } from "./plain-data.ts";

/** The tags below these are the kinds of objects. */
const tag = { earlier: 8, whole: 9, number: 10, text: 11, illFormedText: 12, bigint: 13, firstConstant: 16 } as const;
const constants = [undefined, null, false, true, NaN];

/** @throws TypeError if the value is not plain data */
export function writeValue(writer: ByteWriter, value: unknown): void {
  new ValueWriter(value).write(writer, Infinity);
}

/** Writes a value piece by piece. The value may change in between, if `preserve` is called before each change. */
export class ValueWriter {
  readonly #numbers = new Map<object, number>();
  /** The containers that were found. Those from `#begun` on have not been looked into. */
  readonly #containers: object[] = [];
  #begun = 0;
  /** The contents of the objects up to this number were read, so their changes no longer matter. */
  #readThrough = -1;
  #items: readonly unknown[];
  #written = 0;
  #preserved: Map<object, readonly unknown[]> | undefined;

  constructor(value: unknown) {
    this.#items = [value];
  }

  /** Keeps what an object contains now, because it is about to change. */
  preserve(object: object): void {
    if ((this.#numbers.get(object) ?? Infinity) <= this.#readThrough) return;
    this.#preserved ??= new Map();
    if (!this.#preserved.has(object)) this.#preserved.set(object, itemsOf(object, kindOf(object)));
  }

  /** Writes whole items until the writer has `sizeBytes` bytes. Returns whether the value is complete. */
  write(writer: ByteWriter, sizeBytes: number): boolean {
    while (writer.length < sizeBytes) {
      if (this.#written < this.#items.length) {
        this.#item(writer, this.#items[this.#written++]);
        continue;
      }
      const container = this.#containers[this.#begun++];
      if (container === undefined) return true;
      this.#items = this.#itemsOf(container, kindOf(container));
      this.#readThrough = this.#numbers.get(container) ?? this.#readThrough;
      this.#written = 0;
      writer.u32(this.#items.length);
    }
    return false;
  }

  #itemsOf(object: object, kind: Kind): readonly unknown[] {
    return this.#preserved?.get(object) ?? itemsOf(object, kind);
  }

  #item(writer: ByteWriter, value: unknown): void {
    if (!isObject(value)) return writePrimitive(writer, value);
    const number = this.#numbers.get(value);
    if (number !== undefined) {
      writer.u8(tag.earlier);
      return writer.u32(number);
    }
    const kind = kindOf(value);
    this.#numbers.set(value, this.#numbers.size);
    writer.u8(kinds.indexOf(kind));
    if (kind !== "date" && kind !== "bytes") return void this.#containers.push(value);
    const [content] = this.#itemsOf(value, kind);
    if (content instanceof Uint8Array) writer.bytes(content);
    else writePrimitive(writer, content);
  }
}

function writePrimitive(writer: ByteWriter, value: unknown): void {
  if (typeof value === "string") {
    // UTF-8 has no code for half a surrogate pair, but JSON has.
    const isWellFormed = value.isWellFormed();
    writer.u8(isWellFormed ? tag.text : tag.illFormedText);
    const at = writer.reserve(4);
    writeText(writer, isWellFormed ? value : JSON.stringify(value));
    writer.setU32(at, writer.length - at - 4);
  } else if (typeof value === "number" && Object.is(value, value >>> 0)) {
    writer.u8(tag.whole);
    writer.u32(value);
  } else if (typeof value === "number" && !Number.isNaN(value)) {
    writer.u8(tag.number);
    const at = writer.reserve(8);
    writer.numbers.setFloat64(at, value, true);
  } else if (typeof value === "bigint") {
    writer.u8(tag.bigint);
    writer.text(value.toString(16));
  } else {
    requirePlain(value);
    writer.u8(tag.firstConstant + constants.findIndex((each) => Object.is(each, value)));
  }
}

/**
 * @param more returns the next piece of a `ValueWriter`, when the reader has no bytes left
 * @throws DecodeError
 */
export function readValue(first: ByteReader, more?: () => Uint8Array): unknown {
  const objects: object[] = [];
  const containers: object[] = [];
  let reader = first;
  const onward = (): ByteReader => (reader.remaining > 0 || !more ? reader : (reader = new ByteReader(more())));
  const item = (): unknown => {
    const found = onward().u8("tag");
    const kind = kinds[found];
    if (found === tag.earlier) return objects[reader.u32("object")] ?? invalid(reader, "an earlier object");
    if (kind === undefined) return readPrimitive(reader, found);
    if (kind === "date") objects.push(new Date(Number(readPrimitive(reader, reader.u8("tag")))));
    else if (kind === "bytes") objects.push(new Uint8Array(reader.bytes("bytes")));
    else objects.push((containers[containers.length] = newContainer(kind)));
    return objects.at(-1);
  };
  const value = item();
  // The loop also fills containers that are found while it runs.
  for (const container of containers) fill(container, onward().u32("count"), item);
  return value;
}

function readPrimitive(reader: ByteReader, found: number): unknown {
  switch (found) {
    case tag.whole:
      return reader.u32("number");
    case tag.number:
      reader.skip(8, "number");
      return reader.numbers.getFloat64(reader.offset - 8, true);
    case tag.text:
      return exactText(reader.bytes("text"), "text", reader.offset);
    case tag.illFormedText:
      return String(JSON.parse(exactText(reader.bytes("text"), "text", reader.offset)));
    case tag.bigint: {
      const [, minus, digits] = /^(-?)([\da-f]+)$/.exec(reader.text("bigint")) ?? invalid(reader, "a bigint");
      return minus === "" ? BigInt(`0x${digits}`) : -BigInt(`0x${digits}`);
    }
    default:
      return found - tag.firstConstant in constants ? constants[found - tag.firstConstant] : invalid(reader, "a tag");
  }
}

function invalid(reader: ByteReader, expected: string): never {
  throw new DecodeError("value", reader.offset, expected);
}
