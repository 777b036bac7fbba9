/**
 * Plain data in bytes. An object that appears in two places is one object again after reading.
 *
 *     value     item | contents      (see `items.ts`)
 */
import { ByteReader, ByteWriter } from "@synod/wire";
import { ItemReader, ItemWriter, writePrimitive } from "./items.ts";
import { isObject, itemsOf, kindOf, type Kind } from "./plain-data.ts";

/** @throws TypeError if the value is not plain data */
export function writeValue(writer: ByteWriter, value: unknown): void {
  if (isObject(value)) new ValueWriter(value).write(writer, Infinity);
  else writePrimitive(writer, value);
}

/** Writes a value piece by piece. The value may change in between, if `preserve` is called before each change. */
export class ValueWriter extends ItemWriter {
  #items: readonly unknown[];
  #written = 0;
  #preserved: Map<object, readonly unknown[]> | undefined;

  constructor(value: unknown) {
    super();
    this.#items = [value];
  }

  /** Keeps what an object contains now, because it is about to change. */
  preserve(object: object): void {
    if (this.hasRead(object)) return;
    this.#preserved ??= new Map();
    if (!this.#preserved.has(object)) this.#preserved.set(object, itemsOf(object, kindOf(object)));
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
    return this.#preserved?.get(object) ?? itemsOf(object, kind);
  }
}

/**
 * @param more returns the next piece of a `ValueWriter`, when the reader has no bytes left
 * @throws DecodeError
 */
export function readValue(reader: ByteReader, more?: () => Uint8Array): unknown {
  const items = new ItemReader(reader, more);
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
export function copyOf(value: unknown): unknown {
  return throughBytes((writer) => writeValue(writer, value), readValue);
}
