/** Reads texts. The names of properties come again and again, and to find one here is faster than to make it anew. */
import { exactText } from "@synod/replica/internal";
import type { ByteReader } from "@synod/wire";
import { byteString } from "@synod/wire/internal";

const maxLength = 32;
/** The last short ASCII text for each hash. */
const recent: string[] = Array.from({ length: 1024 }, () => "");

/** A length of 4 bytes, then UTF-8. @throws DecodeError */
export function readText(reader: ByteReader): string {
  const length = reader.u32("text");
  const { source, offset: start } = reader;
  reader.skip(length, "text");
  const text = length <= maxLength ? asciiText(source, start, length) : undefined;
  return text ?? exactText(source.subarray(start, start + length), "text", reader.offset);
}

function asciiText(source: Uint8Array, start: number, length: number): string | undefined {
  let hash = 0;
  for (let at = 0; at < length; at++) {
    const byte = source[start + at] ?? 0;
    if (byte > 0x7f) return undefined;
    hash = (31 * hash + byte) & 1023;
  }
  const known = recent[hash] ?? "";
  let isSame = known.length === length;
  for (let at = length - 1; isSame && at >= 0; at--) isSame = known.charCodeAt(at) === source[start + at];
  return isSame ? known : (recent[hash] = byteString(source, start, start + length));
}
