/** The JSON text of an answer in a stream. Streams that send the same encoded list share its text. */
import { decode } from "./decode.ts";
import { toJson } from "./json.ts";
import type { MessageType, NamedField } from "./message.ts";
import { afterFirst, split } from "./split.ts";

/** How much of a list is converted at once. That takes a few milliseconds. */
const partBytes = 32 * 1024;
const ending = Buffer.from("]}");

/** An encoded message with a list, and at most one other field before it. */
class EncodedList {
  readonly fields: object;
  readonly #type: MessageType;
  readonly #name: string;
  readonly #parts: readonly Buffer[];
  readonly #texts: Buffer[] = [];

  constructor(type: MessageType, { name, number }: NamedField, encoded: Buffer) {
    const elements = encoded.readUInt8(0) >> 3 === number ? encoded : afterFirst(encoded);
    this.fields = Object(decode(type, encoded.subarray(0, encoded.length - elements.length)));
    this.#type = type;
    this.#name = name;
    this.#parts = [...split(elements, partBytes)];
  }

  *texts(): Generator<Buffer, void> {
    for (const [at, part] of this.#parts.entries()) yield (this.#texts[at] ??= this.#textOf(part, at > 0 ? "," : ""));
  }

  #textOf(part: Buffer, before: string): Buffer {
    const elements = toJson(this.#type, decode(this.#type, part))[this.#name];
    return Buffer.from(before + JSON.stringify(elements).slice(1, -1));
  }
}

/** By their memory, and their position in it, because each stream may have its own view of the same bytes. */
const lists = new WeakMap<ArrayBufferLike, Map<string, EncodedList>>();

function listOf(type: MessageType, field: NamedField, encoded: Buffer): EncodedList {
  const position = `${encoded.byteOffset} ${encoded.length}`;
  const known = lists.get(encoded.buffer) ?? new Map<string, EncodedList>();
  const list = known.get(position) ?? new EncodedList(type, field, encoded);
  lists.set(encoded.buffer, known.set(position, list));
  return list;
}

/** The text in pieces, each of which is made when it is needed. @param rest more fields, already encoded; they must not change */
export function* streamJson<Answer>(
  type: MessageType<unknown, Answer>,
  answer: Answer,
  rest?: Buffer,
): Generator<Buffer, void> {
  const textWith = (fields: unknown): string => JSON.stringify(toJson(type, { ...Object(fields), ...answer }));
  const last = type.fields.at(-1);
  if (rest === undefined || last?.isRepeated !== true) return yield Buffer.from(textWith(rest && decode(type, rest)));
  const list = listOf(type, last, rest);
  const head = textWith(list.fields).slice(0, -1);
  yield Buffer.from(`${head}${head === "{" ? "" : ","}"${last.name}":[`);
  yield* list.texts();
  yield ending;
}
