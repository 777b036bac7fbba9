/** Converts bytes to byte strings: each code unit of such a string is one byte (0 to 255). */

declare const Buffer:
  | {
      readonly prototype: {
        latin1Slice?: (this: Uint8Array, start: number, end: number) => string;
        latin1Write?: (this: Uint8Array, text: string, start: number, length: number) => number;
      };
    }
  | undefined;

/** How many bytes are converted to text in one call. Longer texts are joined from several pieces. */
const chunkBytes = 1024;

/** Below this many bytes, calling the host's own conversion costs more than it saves. */
const nativeBytes = 32;

/** Node's own conversion, if it exists. For 1000 bytes it takes a third of the time of the portable one. */
const nativeText = typeof Buffer === "undefined" ? undefined : Buffer.prototype.latin1Slice;

const nativeWrite = typeof Buffer === "undefined" ? undefined : Buffer.prototype.latin1Write;

/** One reusable array of codes for each length. `fromCharCode` with an array creates a flat string without garbage. */
const codesOfLength: number[][] = Array.from({ length: chunkBytes + 1 }, () => []);

/** The bytes from `start` to `end` as a byte string. */
export function byteString(bytes: Uint8Array, start = 0, end = bytes.length): string {
  const length = end - start;
  if (length >= nativeBytes && nativeText !== undefined) return nativeText.call(bytes, start, end);
  if (length <= chunkBytes) return chunkText(bytes, start, length);
  const chunks: string[] = [];
  for (let i = start; i < end; i += chunkBytes) chunks.push(chunkText(bytes, i, Math.min(end - i, chunkBytes)));
  return chunks.join("");
}

/** The reverse of `byteString`. */
export function writeByteString(text: string, bytes: Uint8Array, start: number): void {
  const { length } = text;
  if (length >= nativeBytes && nativeWrite !== undefined) nativeWrite.call(bytes, text, start, length);
  else for (let i = 0; i < length; i++) bytes[start + i] = text.charCodeAt(i);
}

function chunkText(bytes: Uint8Array, start: number, length: number): string {
  const codes = codesOfLength[length] ?? [];
  for (let i = 0; i < length; i++) codes[i] = bytes[start + i] ?? 0;
  return String.fromCharCode.apply(null, codes);
}
