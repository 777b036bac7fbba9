/**
 * The items of which values (`value-bytes.ts`) and write sets (`writes.ts`) consist. They are stored for ever.
 *
 *     item      tag u8 | what the tag needs: a number, a text, bytes, or the number of an earlier object
 *     contents  for each container, in the order of their first appearance: count u32 | items
 *
 * The item of a container has only its kind. So nothing is recursive, and the remaining stack of a thread never decides
 * whether a value can be read.
 */
import { shortLength, writeText } from "@synod/replica/internal";
import { DecodeError, type ByteReader, type ByteWriter } from "@synod/wire";
import { copyOfBytes, isBuffer } from "./buffers.ts";
import { exactItemsOf, NotPlain, requireKind, requireNothingLost } from "./exact-data.ts";
import { ownBytes } from "./memory.ts";
import { Numbering } from "./numbering.ts";
import { fill, hole, isObject, itemsOf, kindOf, kinds, newContainer, requirePlain, type Kind } from "./plain-data.ts";
import { readText } from "./repeated-texts.ts";

/** The tags below these are the kinds of objects. Those from 32 on belong to write sets. */
const tag = {
  buffer: 7,
  earlier: 8,
  whole: 9,
  number: 10,
  text: 11,
  illFormedText: 12,
  bigint: 13,
  hole: 14,
  firstConstant: 16,
} as const;
const constants = [undefined, null, false, true, NaN];

/**
 * What a writer does with the objects that it gets.
 *
 * - `checked`: they come from the user's code, so it refuses what would come back as something else.
 * - `stored`: they are a state, which has only what was accepted.
 * - `replayed`: every replica writes them, also from earlier logs, so this never changes. It fills holes, drops further properties,
 *   and makes a Uint8Array of a Buffer.
 */
export type Source = "checked" | "stored" | "replayed";

export class ItemWriter {
  /** Called for each further place of an object. */
  onShared: ((object: object) => void) | undefined;
  readonly #source: Source;
  /** The estimated memory of the objects that were written so far. */
  sizeBytes = 0;
  readonly #found = new Numbering();
  /** The contents of the objects below this number were read. */
  #read = 0;

  constructor(source: Source) {
    this.#source = source;
  }

  /** @throws TypeError if the value is not plain data */
  item(writer: ByteWriter, value: unknown): void {
    if (isObject(value)) this.object(writer, value);
    else if (value === hole) writer.u8(tag.hole);
    else if (this.#source === "checked" && (typeof value === "function" || typeof value === "symbol"))
      throw new NotPlain(`a ${typeof value}`, value);
    else writePrimitive(writer, value);
  }

  protected object(writer: ByteWriter, object: object): void {
    const number = this.#found.find(object);
    if (number >= 0) {
      this.onShared?.(object);
      writer.u8(tag.earlier);
      return writer.u32(number);
    }
    const kind = this.#kindOf(object);
    this.admit(object, kind);
    this.#found.add(object);
    writer.u8(kind === "bytes" && this.#isBuffer(object) ? tag.buffer : kinds.indexOf(kind));
    if (kind !== "date" && kind !== "bytes") return;
    const [content] = this.#counted(object, kind);
    if (content instanceof Uint8Array) writer.bytes(content);
    else writePrimitive(writer, content);
  }

  /** Writes the count of the next container, and returns its items, which must follow; undefined if none is left. */
  protected beginContainer(writer: ByteWriter): readonly unknown[] | undefined {
    const { objects } = this.#found;
    while (this.#read < objects.length) {
      const object = objects[this.#read++] as object;
      const kind = this.#kindOf(object);
      if (kind === "date" || kind === "bytes") continue;
      const items = this.#counted(object, kind);
      writer.u32(items.length);
      return items;
    }
    return undefined;
  }

  /** Whether the contents of an object were read, so that its changes no longer matter. */
  protected hasRead(object: object): boolean {
    const number = this.#found.find(object);
    return number >= 0 && number < this.#read;
  }

  protected itemsOf(object: object, kind: Kind): readonly unknown[] {
    return this.#source === "replayed" ? itemsOf(object, kind) : exactItemsOf(object, kind);
  }

  /** Called for a new object, before its contents are read. */
  protected admit(object: object, kind: Kind): void {
    if (this.#source === "checked") requireNothingLost(object, kind);
  }

  #isBuffer(bytes: object): boolean {
    return this.#source !== "replayed" && isBuffer(bytes);
  }

  #kindOf(object: object): Kind {
    return this.#source === "checked" ? requireKind(object) : kindOf(object);
  }

  #counted(object: object, kind: Kind): readonly unknown[] {
    const items = this.itemsOf(object, kind);
    this.sizeBytes += ownBytes(kind, items);
    return items;
  }
}

export function writePrimitive(writer: ByteWriter, value: unknown): void {
  if (typeof value === "string") {
    const at = writer.reserve(5);
    // UTF-8 has no code for half a surrogate pair, but JSON has.
    const isWritten = writer.ascii(value, shortLength);
    const isWellFormed = isWritten || value.isWellFormed();
    if (!isWritten) writeText(writer, isWellFormed ? value : JSON.stringify(value));
    writer.memory[at] = isWellFormed ? tag.text : tag.illFormedText;
    writer.setU32(at + 1, writer.length - at - 5);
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

export class ItemReader {
  /** Called for each further place of a new object. */
  onShared: ((object: object) => void) | undefined;
  protected readonly reader: ByteReader;
  readonly #more: (() => Uint8Array) | undefined;
  readonly #objects: object[] = [];
  readonly #containers: object[] = [];

  /** @param more returns the next piece, when the reader has no bytes left */
  constructor(reader: ByteReader, more?: () => Uint8Array) {
    this.reader = reader;
    this.#more = more;
  }

  /** A container is empty until `fillContainers`. @throws DecodeError */
  item(): unknown {
    return this.itemWith(this.#onward().u8("tag"));
  }

  fillContainers(): void {
    if (this.#containers.length === 0) return;
    const next = (): unknown => this.item();
    const nextElement = (): unknown => (this.#takesHole() ? hole : this.item());
    // The loop also fills containers that are found while it runs.
    for (const container of this.#containers)
      fill(container, this.#onward().u32("count"), Array.isArray(container) ? nextElement : next);
  }

  protected itemWith(found: number): unknown {
    const { reader } = this;
    if (found > tag.earlier) return readPrimitive(reader, found);
    if (found === tag.earlier) {
      const earlier = this.#objects[reader.u32("object")] ?? invalid(reader, "an earlier object");
      this.onShared?.(earlier);
      return earlier;
    }
    const kind = found === tag.buffer ? "bytes" : (kinds[found] ?? invalid(reader, "a tag"));
    let object: object;
    if (kind === "date") object = new Date(Number(readPrimitive(reader, reader.u8("tag"))));
    else if (kind === "bytes") object = copyOfBytes(reader.bytes("bytes"), found === tag.buffer);
    else this.#containers.push((object = newContainer(kind)));
    this.#objects.push(object);
    return object;
  }

  #takesHole(): boolean {
    const reader = this.#onward();
    const isHole = reader.source[reader.offset] === tag.hole;
    if (isHole) reader.skip(1, "tag");
    return isHole;
  }

  #onward(): ByteReader {
    if (this.#more !== undefined && this.reader.remaining === 0) this.reader.reset(this.#more());
    return this.reader;
  }
}

function readPrimitive(reader: ByteReader, found: number): unknown {
  switch (found) {
    case tag.whole:
      return reader.u32("number");
    case tag.number:
      reader.skip(8, "number");
      return reader.numbers.getFloat64(reader.offset - 8, true);
    case tag.text:
      return readText(reader);
    case tag.illFormedText:
      return String(JSON.parse(readText(reader)));
    case tag.bigint: {
      const [, minus, digits] = /^(-?)([\da-f]+)$/.exec(reader.text("bigint")) ?? invalid(reader, "a bigint");
      return minus === "" ? BigInt(`0x${digits}`) : -BigInt(`0x${digits}`);
    }
    default:
      return found - tag.firstConstant in constants ? constants[found - tag.firstConstant] : invalid(reader, "a tag");
  }
}

export function invalid(reader: ByteReader, expected: string): never {
  throw new DecodeError("value", reader.offset, expected);
}
