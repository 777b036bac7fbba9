/**
 * Plain data in bytes. An object that appears in two places is one object again after reading.
 *
 *     value     item | contents      (see `items.ts`)
 */
import { ByteReader, ByteWriter } from "@synod/wire";
import { NotPlain } from "./exact-data.ts";
import { ItemReader, ItemWriter, writePrimitive, type Source } from "./items.ts";
import { isObject, kindOf, type Kind } from "./plain-data.ts";
import { refusalOf, type Place } from "./refusal.ts";

export interface SizeLimit {
  readonly maxBytes: number;
  readonly refusal: (countedBytes: number) => Error;
}

export const noLimit: SizeLimit = { maxBytes: Infinity, refusal: () => new RangeError("the value is too large") };

/**
 * Writes a value of the user's code, so that it comes back as what it is. Returns an estimate of its memory.
 *
 * @param places where the path in an error begins
 * @throws TypeError, with the path, if the value is not plain data; the refusal of the limit, as soon as that is exceeded
 */
export function writeExact(
  writer: ByteWriter,
  value: unknown,
  limit: SizeLimit = noLimit,
  places?: readonly Place[],
): number {
  const exact = new ExactWriter(value, writer, limit);
  try {
    exact.write(writer, Infinity);
  } catch (failure) {
    throw failure instanceof NotPlain ? refusalOf(failure, places ?? [["value", value]]) : failure;
  }
  exact.requireRoom(0);
  return exact.sizeBytes;
}

/** For write sets and earlier logs, whose bytes must never change: a Buffer becomes a Uint8Array. @throws TypeError if it is not plain data */
export function writeValue(writer: ByteWriter, value: unknown): void {
  if (isObject(value)) new ValueWriter(value, "replayed").write(writer, Infinity);
  else writePrimitive(writer, value);
}

/** Writes a value piece by piece. The value may change in between, if `preserve` is called before each change. */
export class ValueWriter extends ItemWriter {
  #items: readonly unknown[];
  #written = 0;
  #preserved: Map<object, readonly unknown[]> | undefined;

  constructor(value: unknown, source: Source = "stored") {
    super(source);
    this.#items = [value];
  }

  /** Keeps what an object contains now, because it is about to change. */
  preserve(object: object): void {
    if (this.hasRead(object)) return;
    this.#preserved ??= new Map();
    if (!this.#preserved.has(object)) this.#preserved.set(object, super.itemsOf(object, kindOf(object)));
  }

  /** Writes whole items until the writer has `sizeBytes` bytes. Returns whether the value is complete. */
  write(writer: ByteWriter, sizeBytes: number): boolean {
    while (writer.length < sizeBytes) {
      if (this.#written < this.#items.length) {
        this.item(writer, this.#items[this.#written++]);
        continue;
      }
      const items = this.beginContainer(writer);
      if (items === undefined) return true;
      this.#items = items;
      this.#written = 0;
    }
    return false;
  }

  protected override itemsOf(object: object, kind: Kind): readonly unknown[] {
    return this.#preserved?.get(object) ?? super.itemsOf(object, kind);
  }
}

class ExactWriter extends ValueWriter {
  readonly #writer: ByteWriter;
  readonly #limit: SizeLimit;
  readonly #start: number;
  /** The elements and entries of all objects so far. Each takes at least a byte. */
  #entries = 0;

  constructor(value: unknown, writer: ByteWriter, limit: SizeLimit) {
    super(value, "checked");
    this.#writer = writer;
    this.#limit = limit;
    this.#start = writer.length;
  }

  override item(writer: ByteWriter, value: unknown): void {
    this.requireRoom(typeof value === "string" ? value.length : 0);
    super.item(writer, value);
  }

  requireRoom(sizeBytes: number): void {
    this.#require(this.#writer.length - this.#start + sizeBytes);
  }

  protected override admit(object: object, kind: Kind): void {
    if (kind === "array" || kind === "bytes") this.#entries += (object as ArrayLike<unknown>).length;
    else if (kind === "map" || kind === "set") this.#entries += (object as ReadonlySet<unknown>).size;
    this.#require(this.#entries);
    super.admit(object, kind);
  }

  #require(sizeBytes: number): void {
    if (sizeBytes > this.#limit.maxBytes) throw this.#limit.refusal(sizeBytes);
  }
}

/**
 * @param more returns the next piece of a `ValueWriter`, when the reader has no bytes left
 * @param onShared called for each further place of an object
 * @throws DecodeError
 */
export function readValue(reader: ByteReader, more?: () => Uint8Array, onShared?: (object: object) => void): unknown {
  const items = new ItemReader(reader, more);
  items.onShared = onShared;
  const value = items.item();
  items.fillContainers();
  return value;
}

/** New memory for each small value would cost more than writing it. It is taken out while in use, because a getter may come here again. */
let spare: { readonly writer: ByteWriter; readonly reader: ByteReader } | undefined;
const maxSpareBytes = 64 * 1024;

/** Passes the bytes that `write` writes to `read`. They are valid only during that call. */
export function throughBytes<Result>(
  write: (writer: ByteWriter) => void,
  read: (reader: ByteReader) => Result,
): Result {
  const own = spare ?? { writer: new ByteWriter(), reader: new ByteReader(new Uint8Array(0)) };
  const { writer, reader } = own;
  spare = undefined;
  writer.clear();
  write(writer);
  reader.reset(writer.memory, 0, writer.length);
  const result = read(reader);
  if (writer.memory.length <= maxSpareBytes) spare = own;
  return result;
}

/** @throws TypeError if it is not plain data */
export function copyOf(value: unknown, limit?: SizeLimit): unknown {
  return throughBytes((writer) => writeExact(writer, value, limit), readValue);
}
