/**
 * Converts text to the byte strings that machines store, and back. ASCII text is its own byte string, so most texts
 * need no conversion.
 */
import { byteString, DecodeError, knownByName, type ByteWriter } from "@synod/wire/internal";

declare class TextEncoder {
  encode(text: string): Uint8Array;
  encodeInto(text: string, into: Uint8Array): { readonly read: number; readonly written: number };
}
declare class TextDecoder {
  constructor(encoding: string, options: { readonly ignoreBOM: boolean; readonly fatal?: boolean });
  decode(bytes: Uint8Array): string;
}

const encoder = new TextEncoder();
// A byte order mark at the beginning is part of the text.
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
const strictDecoder = new TextDecoder("utf-8", { ignoreBOM: true, fatal: true });

/** The bytes should be text, but are not valid UTF-8. */
export class NotText extends DecodeError {
  static {
    knownByName(this, "NotText");
  }
}

/** The text contains half a surrogate pair, so it has no valid UTF-8. */
export class IllFormedText extends TypeError {
  static {
    knownByName(this, "IllFormedText");
  }
}

/** Up to this many characters, a loop is faster than the host's own conversion. */
export const shortLength = 64;

declare const Buffer: { from(text: string): Uint8Array; byteLength(text: string): number } | undefined;

/** Writes a text as UTF-8. */
export function writeText(writer: ByteWriter, text: string): void {
  if (writer.ascii(text, shortLength)) return;
  // Most texts are ASCII and have a byte for each character. Measuring the length first would take longer than encoding.
  const read = writeWhatFits(writer, text, text.length);
  if (read === text.length) return;
  const rest = text.slice(read);
  writeWhatFits(writer, rest, utf8Length(rest));
}

/** Writes at most `mostBytes` bytes of a text. Returns how much of the text that was. */
function writeWhatFits(writer: ByteWriter, text: string, mostBytes: number): number {
  const at = writer.reserve(mostBytes);
  const { read, written } = encoder.encodeInto(text, writer.memory.subarray(at, at + mostBytes));
  writer.truncate(at + written);
  return read;
}

/** The length of the UTF-8 of a text. */
export function utf8Length(text: string): number {
  return typeof Buffer === "undefined" ? encoder.encode(text).length : Buffer.byteLength(text);
}

/** The UTF-8 of a text; an unpaired surrogate becomes U+FFFD. */
export function utf8(text: string): Uint8Array {
  // Node's own function needs a fifth of the time.
  return typeof Buffer === "undefined" ? encoder.encode(text) : Buffer.from(text);
}

/** The UTF-8 of a text as a byte string; an unpaired surrogate becomes U+FFFD. */
export function utf8Bytes(text: string): string {
  return isAscii(text) ? text : byteString(utf8(text));
}

/** Decodes a byte string as UTF-8; invalid bytes become U+FFFD. */
export function utf8Text(bytes: string): string {
  return isAscii(bytes) ? bytes : decoder.decode(bytesOf(bytes));
}

/** Decodes bytes as UTF-8; invalid bytes become U+FFFD. */
export function textOf(bytes: Uint8Array): string {
  return bytes.length <= shortLength ? utf8Text(byteString(bytes)) : decoder.decode(bytes);
}

/** Decodes UTF-8. @throws NotText, which names `field`, when the bytes are invalid */
export function exactText(bytes: Uint8Array, field: string, offset: number): string {
  if (bytes.length <= shortLength) {
    const text = byteString(bytes);
    if (isAscii(text)) return text;
  }
  try {
    return strictDecoder.decode(bytes);
  } catch (cause) {
    if (cause instanceof TypeError) throw new NotText(field, offset, "text in UTF-8, got other bytes");
    throw cause;
  }
}

/**
 * Explains why a text has no valid UTF-8; undefined when it has. Half a surrogate pair is not a character, and every
 * such half would become the same U+FFFD.
 */
export function illFormed(field: string, text: string): string | undefined {
  if (text.isWellFormed()) return undefined;
  const at = text.search(/\p{Surrogate}/u);
  return `${field}: expected well-formed text, got half a surrogate pair at index ${at}, as a cut within a character leaves it`;
}

function bytesOf(byteString: string): Uint8Array {
  const bytes = new Uint8Array(byteString.length);
  for (let i = 0; i < byteString.length; i++) bytes[i] = byteString.charCodeAt(i);
  return bytes;
}

function isAscii(text: string): boolean {
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > 0x7f) return false;
  return true;
}
