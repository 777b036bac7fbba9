/**
 * Prepares text for people: a terminal would obey control characters in stored or typed text.
 */

import { byteString } from "@synod/wire/internal";
import { exactText } from "../base/texts.ts";

/** One line, with each control character as `\x1b`. */
export function visible(text: string): string {
  return text.replace(/\p{Cc}/gu, escaped);
}

/** Like `visible`, but keeps line breaks and tabs. */
export function visibleLines(text: string): string {
  return text.replace(/[^\P{Cc}\n\t]/gu, escaped);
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
  return `(error) ${visible(message.trim().replace(/\s*\n\s*/g, " "))}`;
}

function escaped(character: string): string {
  return `\\x${character.charCodeAt(0).toString(16).padStart(2, "0")}`;
}
