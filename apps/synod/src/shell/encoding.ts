/** A file of commands is in UTF-8, unless it begins with the byte order mark of UTF-16, as PowerShell and Notepad write it. */
import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";

export interface EncodedText {
  readonly encoding: "UTF-8" | "UTF-16";
  /** The text in UTF-8, whatever its encoding was. Invalid bytes remain invalid. */
  readonly chunks: AsyncIterable<Uint8Array>;
}

/** Reads only the first two bytes to decide. */
export async function recognize(chunks: AsyncIterable<Uint8Array>): Promise<EncodedText> {
  const source = chunks[Symbol.asyncIterator]();
  let start: Uint8Array = new Uint8Array(0);
  while (start.length < 2) {
    const next = await source.next();
    if (next.done === true) break;
    start = start.length === 0 ? next.value : Buffer.concat([start, next.value]);
  }
  const rest = continued(start, source);
  const encoding = getBOMEncoding(start) ?? "utf-8";
  if (encoding === "utf-8") return { encoding: "UTF-8", chunks: rest };
  return { encoding: "UTF-16", chunks: inUtf8(rest, encoding) };
}

async function* continued(start: Uint8Array, source: AsyncIterator<Uint8Array>): AsyncGenerator<Uint8Array, undefined> {
  try {
    yield start;
    for (let next = await source.next(); next.done !== true; next = await source.next()) yield next.value;
  } finally {
    await source.return?.();
  }
  return undefined;
}

/** This byte is invalid in UTF-8. */
const noText = Buffer.of(0xff);

async function* inUtf8(chunks: AsyncIterable<Uint8Array>, encoding: string): AsyncGenerator<Uint8Array, undefined> {
  const decoder = new TextDecoder(encoding);
  for await (const chunk of chunks) yield* bytesOf(decoder.decode(chunk, { stream: true }));
  yield* bytesOf(decoder.decode());
  return undefined;
}

/** The decoder has replaced invalid bytes with U+FFFD. */
function bytesOf(text: string): readonly Uint8Array[] {
  return text.split("\ufffd").flatMap((piece, index) => [...(index === 0 ? [] : [noText]), Buffer.from(piece)]);
}
