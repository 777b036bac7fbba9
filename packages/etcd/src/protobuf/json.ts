/**
 * Converts messages to the JSON format of Protocol Buffers and back: bytes in base64, 64-bit numbers as strings, and no
 * fields with default values. The JSON of libraries would read a misspelt name of an enumeration, such as "GRETER", as its default.
 */
import { MalformedMessage, mostLevels } from "./decode.ts";
import { clamped, exact, isLeftOut, type List, type MessageType, type NamedField } from "./message.ts";

export function toJson<Written>(type: MessageType<unknown, Written>, message: Written): Record<string, unknown> {
  const values = message as Readonly<Record<string, unknown>>;
  const json: Record<string, unknown> = {};
  for (const field of type.fields) {
    const value = values[field.name];
    if (isLeftOut(field, value)) continue;
    json[field.name] = field.isRepeated
      ? Array.from({ length: (value as List).length }, (_, index) => valueToJson(field, (value as List).at(index)))
      : valueToJson(field, value);
  }
  return json;
}

/** The text of `toJson` in short pieces, for a message of any size. A repeated field that has elements may be a generator. */
export function* jsonPieces(type: MessageType, message: unknown): Generator<string, void> {
  let before = "{";
  for (const field of type.fields) {
    const value: unknown = Reflect.get(message as object, field.name);
    if (isLeftOut(field, value)) continue;
    yield `${before}"${field.name}":`;
    before = ",";
    yield* field.isRepeated ? listPieces(field, value as List | Generator) : valuePieces(field, value);
  }
  yield before === "{" ? "{}" : "}";
}

function* listPieces(field: NamedField, list: List | Generator): Generator<string, void> {
  let before = "[";
  for (const element of "length" in list ? elementsOf(list) : list) {
    yield before;
    before = ",";
    yield* valuePieces(field, element);
  }
  yield "]";
}

function* elementsOf(list: List): Generator<unknown, void> {
  for (let index = 0; index < list.length; index++) yield list.at(index);
}

function valuePieces(field: NamedField, value: unknown): Iterable<string> {
  const mayBeLong =
    field.kind === "message" && field.inner().fields.some((each) => each.isRepeated || each.kind === "message");
  return mayBeLong ? jsonPieces(field.inner(), value) : [JSON.stringify(valueToJson(field, value))];
}

function valueToJson(field: NamedField, value: unknown): unknown {
  switch (field.kind) {
    case "bytes": {
      const { buffer, byteOffset, byteLength } = value as Uint8Array;
      return Buffer.from(buffer, byteOffset, byteLength).toString("base64");
    }
    case "int64":
    case "exactInt64":
      return String(value);
    case "id":
      return String(field.isUnsigned ? value : BigInt.asIntN(64, value as bigint));
    case "message":
      return toJson(field.inner(), value);
    default:
      return value;
  }
}

/** @throws MalformedMessage */
export function fromJson<Read>(type: MessageType<Read, unknown>, json: unknown, level = 0): Read {
  if (level > mostLevels) throw new MalformedMessage(`more than ${mostLevels} messages within each other`);
  if (typeof json !== "object" || json === null || Array.isArray(json)) {
    throw new MalformedMessage(`expected an object, got ${shown(json)}`);
  }
  const read: Record<string, unknown> = { ...(type.empty as object) };
  for (const [name, value] of Object.entries(json)) {
    const field = type.byName.get(name);
    if (field === undefined || value === null) continue;
    if (!field.isRepeated) read[field.name] = valueFromJson(field, value, level);
    else if (Array.isArray(value)) read[field.name] = value.map((one) => valueFromJson(field, one, level));
    else throw new MalformedMessage(`${name}: expected a list, got ${shown(value)}`);
  }
  return read as Read;
}

function valueFromJson(field: NamedField, value: unknown, level: number): unknown {
  const wrong = (expected: string): MalformedMessage =>
    new MalformedMessage(`${field.name}: expected ${expected}, got ${shown(value)}`);
  switch (field.kind) {
    case "message":
      return fromJson(field.inner(), value, level + 1);
    case "string":
      if (typeof value !== "string") throw wrong("a string");
      return value;
    case "bytes": {
      // The program base64 breaks long lines. A single last digit has too few bits for a byte, and would be dropped.
      const digits =
        typeof value === "string" ? /^([\w+/-]*)={0,2}$/.exec(value.replace(/[\r\n]/g, ""))?.[1] : undefined;
      if (digits === undefined || digits.length % 4 === 1) throw wrong("bytes in base64");
      return Buffer.from(digits, "base64");
    }
    case "bool":
      if (typeof value !== "boolean") throw wrong("true or false");
      return value;
    case "enum":
      if (typeof value === "number") return field.names[value] ?? "unrecognized";
      if (typeof value !== "string" || !field.names.includes(value)) throw wrong(`one of ${field.names.join(", ")}`);
      return value;
    case "int64":
    case "exactInt64":
    case "uint32":
    case "id": {
      const text =
        typeof value === "string" || typeof value === "number" || typeof value === "bigint" ? String(value) : "";
      if (!/^-?\d{1,20}$/.test(text)) throw wrong("a whole number");
      const number = BigInt(text);
      const fitted = field.isUnsigned ? BigInt.asUintN(64, number) : BigInt.asIntN(64, number);
      // A client in JavaScript rounds MaxInt64 up, unless it is in quotes.
      if (field.kind === "int64" && typeof value !== "string") return clamped(Number(value));
      if (fitted !== number) throw wrong("a whole number of 64 bits");
      if (typeof value === "number" && !Number.isSafeInteger(value)) throw wrong("a number without an exponent");
      if (field.kind === "id") return BigInt.asUintN(64, number);
      return field.kind === "exactInt64" ? exact(number) : clamped(Number(number));
    }
  }
}

function shown(value: unknown): string {
  // Their content may be nested too deeply for JSON.stringify.
  if (typeof value === "object" && value !== null) return Array.isArray(value) ? "a list" : "an object";
  const text = typeof value === "string" ? JSON.stringify(value) : String(value);
  return text.length > 60 ? `${text.slice(0, 60)}...` : text;
}
