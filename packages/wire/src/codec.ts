/**
 * Encodes and decodes the messages of every protocol, according to the layout that is defined beside the messages. A
 * message consists of its kind as one byte (its index in the layout), followed by the fields in their order. A record
 * of a log has the same format.
 *
 * Most fields have a fixed size. So the space for them is reserved or checked only once for each row. Byte arrays and
 * lists need a further check.
 */
import type { Fields, Layout, Shape } from "@synod/protocol/internal";
import { referredBytes, twoTo32, type ByteReader, type ByteWriter } from "./bytes.ts";
import { copyBytes } from "./copying.ts";
import { DecodeError } from "./decode-error.ts";

export interface Codec<Message> {
  /**
   * Appends a message.
   *
   * @throws TypeError when the message does not match the layout; the bytes written so far must then not be used
   */
  encode(writer: ByteWriter, message: Message): void;
  /**
   * Reads one message. Byte arrays in it are views, not copies.
   *
   * @throws DecodeError
   */
  decode(reader: ByteReader): Message;
}

/** The kind must fit into one byte. */
const maxKinds = 256;

/** A message, or a row of a list, with its fields by name. */
type Row = Record<string, unknown>;

/** The fields of a message, or of the rows of a list. */
interface RowLayout {
  /** The name in error messages, such as `Promised.accepted`. */
  readonly path: string;
  readonly fields: readonly Field[];
  /** The smallest number of bytes that the row can have. */
  readonly minBytes: number;
}

interface Field {
  readonly name: string;
  readonly path: string;
  readonly shape: "integer" | "flag" | "bytes" | RowLayout;
  /** The smallest number of bytes that the following fields can have. */
  readonly minBytesBehind: number;
}

/**
 * Creates the codec of a protocol.
 *
 * @param layout the layout of the protocol, such as `multi.layout`; where it is defined, the compiler has checked it
 *   against `Message`
 */
export function newCodec<Message extends { readonly kind: string }>(layout: readonly Layout[]): Codec<Message> {
  if (layout.length > maxKinds) throw new RangeError(`${layout.length} kinds of messages; at most ${maxKinds} fit`);
  const rows = layout.map(({ kind, fields }) => newRowLayout(kind, fields));
  const numbers = new Map(layout.map(({ kind }, number) => [kind, number]));
  return {
    encode(writer, message) {
      const number = numbers.get(message.kind) ?? -1;
      const row = rows[number];
      if (row === undefined) throw new TypeError(`no message of kind ${message.kind} in the layout`);
      const at = writer.reserve(1 + row.minBytes);
      writer.memory[at] = number;
      writeRow(writer, at + 1, row, message as Readonly<Row>);
    },
    decode(reader) {
      const at = reader.offset;
      if (at >= reader.endOffset) throw new DecodeError("kind", at, "1 byte, got 0");
      const number = reader.numbers.getUint8(at);
      reader.offset = at + 1;
      const row = rows[number];
      if (row === undefined) throw new DecodeError("kind", at, `one below ${rows.length}, got ${number}`);
      // This cast is safe: the type `LayoutsOf` ensures that the layout names exactly the fields of each kind, and each
      // field was read according to its shape in the layout.
      const record: { readonly kind: string } = readRow(reader, row, { kind: row.path });
      return record as Message;
    },
  };
}

const leastBytesOf = { integer: 8, flag: 1, bytes: 4 } as const;

function newRowLayout(path: string, fields: Fields): RowLayout {
  let minBytes = 0;
  const known: Field[] = [];
  for (const [name, shape] of fields.toReversed()) {
    known.unshift({
      name,
      path: `${path}.${name}`,
      shape: newShape(`${path}.${name}`, shape),
      minBytesBehind: minBytes,
    });
    minBytes += typeof shape === "string" ? leastBytesOf[shape] : 4;
  }
  return { path, fields: known, minBytes };
}

function newShape(path: string, shape: Shape): Field["shape"] {
  if (typeof shape === "string") return shape;
  const row = newRowLayout(path, shape.list);
  // An empty row is not allowed, because a list with a damaged length could then have billions of rows.
  if (row.minBytes === 0) throw new RangeError(`${path}: a row needs a field`);
  return row;
}

/** Writes a row at `start`, where its `minBytes` were reserved. Returns the offset behind it. */
function writeRow(writer: ByteWriter, start: number, { fields }: RowLayout, row: Readonly<Row>): number {
  let at = start;
  for (const { name, path, shape } of fields) {
    const value = row[name];
    if (shape === "integer") {
      if (typeof value !== "number" || !Number.isSafeInteger(value) || value < 0) {
        throw wrongType(path, "a safe integer from 0", value);
      }
      writer.numbers.setUint32(at, value, true);
      writer.numbers.setUint32(at + 4, value / twoTo32, true);
      at += 8;
    } else if (shape === "bytes") {
      if (!(value instanceof Uint8Array)) throw wrongType(path, "bytes", value);
      writer.numbers.setUint32(at, value.length, true);
      at += 4;
      if (value.length >= writer.refersFrom) writer.refer(value, at);
      else {
        writer.reserve(value.length);
        // A long request lies in shared memory, from which `set` copies byte by byte.
        if (value.length < referredBytes) writer.memory.set(value, at);
        else copyBytes(value, 0, value.length, writer.memory, at);
        at += value.length;
      }
    } else if (shape === "flag") {
      if (typeof value !== "boolean") throw wrongType(path, "true or false", value);
      writer.memory[at] = value ? 1 : 0;
      at += 1;
    } else {
      if (!Array.isArray(value)) throw wrongType(path, "a list", value);
      writer.reserve(value.length * shape.minBytes);
      writer.numbers.setUint32(at, value.length, true);
      at += 4;
      for (const each of value) {
        if (!isRow(each)) throw wrongType(path, "rows of fields", each);
        at = writeRow(writer, at, shape, each);
      }
    }
  }
  return at;
}

function isRow(value: unknown): value is Readonly<Row> {
  return typeof value === "object" && value !== null;
}

/**
 * Adds the fields to `target` in the order of the layout, so that the engine uses the same hidden class for all rows of
 * a kind.
 */
function readRow<Target extends Row>(
  reader: ByteReader,
  { path: rowPath, fields, minBytes }: RowLayout,
  target: Target,
) {
  const row: Row = target;
  const { numbers, source } = reader;
  let at = reader.offset;
  /** How many bytes are left for the contents of byte arrays and lists. */
  let spareBytes = reader.endOffset - at - minBytes;
  if (spareBytes < 0) throw new DecodeError(rowPath, at, `${minBytes} bytes, got ${reader.endOffset - at}`);
  for (const { name, path, shape, minBytesBehind } of fields) {
    if (shape === "integer") {
      const high = numbers.getUint32(at + 4, true);
      // Small numbers avoid the multiplication: see `joined`.
      const value = high === 0 ? numbers.getUint32(at, true) : high * twoTo32 + numbers.getUint32(at, true);
      if (!Number.isSafeInteger(value)) throw new DecodeError(path, at, "an integer below 2^53");
      row[name] = value;
      at += 8;
    } else if (shape === "bytes") {
      const length = numbers.getUint32(at, true);
      at += 4;
      if (length > spareBytes) throw new DecodeError(path, at, `${length} bytes, got ${spareBytes}`);
      spareBytes -= length;
      const elsewhere = reader.referencesLeft > 0 ? reader.takeReference(at, length) : undefined;
      row[name] = elsewhere ?? source.subarray(at, at + length);
      if (elsewhere === undefined) at += length;
    } else if (shape === "flag") {
      const value = numbers.getUint8(at);
      if (value > 1) throw new DecodeError(path, at, `0 or 1, got ${value}`);
      row[name] = value === 1;
      at += 1;
    } else {
      const count = numbers.getUint32(at, true);
      // This is checked before memory is allocated for the rows.
      const mostRows = Math.floor(spareBytes / shape.minBytes);
      if (count > mostRows) throw new DecodeError(path, at, `at most ${mostRows} rows here, got ${count}`);
      reader.offset = at + 4;
      row[name] = Array.from({ length: count }, () => readRow(reader, shape, {}));
      at = reader.offset;
      const left = reader.endOffset - at;
      spareBytes = left - minBytesBehind;
      if (spareBytes < 0) throw new DecodeError(path, at, `${minBytesBehind} bytes behind it, got ${left}`);
    }
  }
  reader.offset = at;
  return target;
}

function wrongType(path: string, expected: string, value: unknown): TypeError {
  return new TypeError(`${path}: expected ${expected}, got ${String(value)}`);
}
