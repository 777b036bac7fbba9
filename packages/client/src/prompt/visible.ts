/**
 * Prepares text for people: a terminal would obey control characters in stored or typed text. These include the marks
 * for the direction of writing, which reorder the rest of a line.
 */

import { byteString } from "@synod/wire/internal";
import { exactText } from "../base/texts.ts";

/** One line, with each control character as `\x1b` or `\u202e`. */
export function visible(text: string): string {
  return text.replace(/[\p{Cc}\p{Bidi_Control}]/gu, escaped);
}

/** Like `visible`, but keeps line breaks and tabs. */
export function visibleLines(text: string): string {
  return text.replace(/[^\P{Cc}\n\t]|\p{Bidi_Control}/gu, escaped);
}

/** Bytes as text, if they are valid; otherwise every byte that is not ASCII appears as `\xff`. */
export function visibleBytes(bytes: Uint8Array): string {
  return visibleLines(exactText(bytes) ?? byteString(bytes).replace(/[^\0-\x7f]/g, escaped));
}

/** The form of a text or of bytes for a terminal. */
export function visibleData(data: string | Uint8Array): string {
  return typeof data === "string" ? visibleLines(data) : visibleBytes(data);
}

/** An error message as one line. */
export function showError(message: string): string {
  return `(error) ${oneLine(message.trim())}`;
}

/** Like `visible`, but each line break, with the white space around it, becomes a space. */
export function oneLine(text: string): string {
  return visible(text.replace(/\s+/g, (gap) => (gap.includes("\n") ? " " : gap)));
}

function escaped(character: string): string {
  const code = character.charCodeAt(0).toString(16);
  return code.length > 2 ? `\\u${code.padStart(4, "0")}` : `\\x${code.padStart(2, "0")}`;
}
