/**
 * Encodes a long answer piece by piece, while the rest of it is still being read. Protocol Buffers reads messages that follow each other
 * as one, and joins their repeated fields.
 */
import { putUint32 } from "../uint32.ts";
import { decode } from "./decode.ts";
import { encodeFrameIfShort } from "./encode.ts";
import { encodeInParts } from "./in-parts.ts";
import { jsonPieces } from "./json.ts";
import type { MessageType } from "./message.ts";
import { split } from "./split.ts";

/** Fewer bytes may share their memory with other buffers. They are cheap to copy, and not worth freeing. */
const longBytes = 64 * 1024;
/** How much of a list is decoded at once for JSON. Many lists may wait for their next step with these objects. */
const decodedBytes = 4096;

export class AnswerParts<Written> {
  readonly #type: MessageType<unknown, Written>;
  #list = "";
  #parts: Buffer[] = [];

  constructor(type: MessageType<unknown, Written>) {
    this.#type = type;
  }

  /** @param list the repeated field that gets the elements; the same in each call */
  add(list: keyof Written & string, elements: Buffer): void {
    this.#list = list;
    if (elements.length > 0) this.#parts.push(elements);
  }

  /** Frees the elements that were added. Do not call it once `end` has returned them. */
  clear(): void {
    if (this.#parts.length > 0) free(this.#parts.splice(0));
  }

  /** The whole answer in the format of gRPC; undefined if it is long. */
  endIfShort(last: Written): Buffer | undefined {
    const first = this.#parts.at(0);
    const isShort = this.#parts.length <= 1 && (first?.length ?? 0) < longBytes;
    return isShort ? encodeFrameIfShort(this.#type, last, first) : undefined;
  }

  /** The whole answer in the format of gRPC. The last piece may have any size. */
  async end(last: Written): Promise<Buffer | readonly Buffer[]> {
    const parts = this.#parts.concat(await encodeInParts(this.#type, last));
    const head = Buffer.alloc(5);
    const sizeBytes = parts.reduce((sum, { length }) => sum + length, 0);
    putUint32(head, 1, sizeBytes);
    return sizeBytes < longBytes ? Buffer.concat([head, ...parts]) : [head, ...parts];
  }

  /** The whole answer as pieces of JSON. */
  endAsJson(last: Written): Iterable<string> {
    return jsonPieces(this.#type, this.#parts.length === 0 ? last : { ...last, [this.#list]: this.#decoded() });
  }

  *#decoded(): Generator<unknown, void> {
    try {
      for (let part = this.#parts[0]; part !== undefined; part = this.#parts[0]) {
        for (const elements of split(part, decodedBytes)) {
          yield* Reflect.get(decode(this.#type, elements) as object, this.#list) as unknown[];
        }
        free(this.#parts.splice(0, 1));
      }
    } finally {
      this.clear();
    }
  }
}

/**
 * Frees the memory of an answer that was sent or dropped, so that the next one can use it. As garbage, it would make V8 collect the whole
 * heap after every few lists, and an idle thread would keep it.
 */
export function free(parts: readonly Buffer[]): void {
  for (const part of parts) if (isWorthFreeing(part)) part.buffer.transfer(0);
}

/** Whether a part is long, and shares its memory with no other. */
export function isWorthFreeing(part: Buffer): part is Buffer<ArrayBuffer> {
  return part.length >= longBytes && part.length === part.buffer.byteLength && part.buffer instanceof ArrayBuffer;
}
