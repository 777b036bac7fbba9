/**
 * Prepares text for people: a terminal would obey control characters in stored or typed text. These include the marks
 * for the direction of writing, which reorder the rest of a line.
 */

import { escaped, visible } from "@synod/calls/internal";
import { byteString } from "@synod/wire/internal";
import { exactText } from "../base/texts.ts";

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

export { visible } from "@synod/calls/internal";
