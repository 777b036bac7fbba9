/** Keys as words of the command line, and keys and values in lists for people. */
import { visible } from "@synod/calls/internal";
import { plainFlag } from "@synod/cli/command-line";
import { showBytes, showKey, visibleBytes } from "@synod/client/internal/prompt";
import * as Flag from "effect/cli/Flag";

export const base64 = (word: string): Flag.Flag<boolean> =>
  plainFlag("base64").pipe(Flag.withDescription(`${word} is in base64, as --json prints a key that is not text`));

export function readKey(word: string, isBase64: boolean): Uint8Array {
  if (!isBase64) return new TextEncoder().encode(word);
  const bytes = Buffer.from(word, "base64");
  const bare = (text: string): string => text.replace(/=+$/, "");
  if (bare(bytes.toString("base64")) !== bare(word)) throw new Error(`--base64: ${word} is not base64`);
  return bytes;
}

const shownBytes = 200;

export function isShortened(bytes: Uint8Array): boolean {
  return bytes.length > shownBytes;
}

export function shortKey(key: Uint8Array): string {
  return shortened(key, (start) => visible(showKey(start)));
}

export function shortValue(value: Uint8Array): string {
  return shortened(value, (start) => visible(visibleBytes(start)));
}

function shortened(bytes: Uint8Array, show: (start: Uint8Array) => string): string {
  if (!isShortened(bytes)) return show(bytes);
  // Half a character of UTF-8 would make the whole text look like bytes.
  const end = [0, 1, 2, 3].map((less) => shownBytes - less).find((at) => (bytes[at] ?? 0) >> 6 !== 2) ?? shownBytes;
  return `${show(bytes.subarray(0, end))}... (${showBytes(bytes.length)})`;
}

/** "1 key", "2 keys". */
export function counted(count: number, thing: string): string {
  return `${count} ${thing}${count === 1 ? "" : "s"}`;
}
