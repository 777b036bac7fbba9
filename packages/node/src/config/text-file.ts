/**
 * Reads text files as people save them: with or without a byte order mark, in UTF-8 or UTF-16, and with the line ends
 * of any system.
 */
import { readFileSync } from "node:fs";
import { parseAllDocuments } from "yaml";

/**
 * The text of a file, with line feeds as line ends. @throws RangeError when the file is not text, and the error of the
 * system when it cannot be read
 */
export function readTextFile(path: string): string {
  return decodeText(readFileSync(path));
}

export const oneDocument = "expected one document; remove the line --- after the settings";

/** The content of a file in YAML or JSON. As in etcd, `<<` merges a map, and the last of equal keys counts. @throws Error */
export function readYaml(path: string): unknown {
  const documents = parseAllDocuments(readTextFile(path), { logLevel: "error", merge: true, uniqueKeys: false });
  const [failure] = documents.flatMap(({ errors }) => errors);
  if (failure !== undefined) throw failure;
  const contents = documents.map((document): unknown => document.toJS()).filter((content) => content !== null);
  if (contents.length > 1) throw new Error(oneDocument);
  return contents[0];
}

export function decodeText(bytes: Uint8Array): string {
  // The decoder removes a byte order mark, and replaces invalid bytes with this character.
  const text = new TextDecoder(encodingOf(bytes)).decode(bytes).replaceAll(/\r\n?/g, "\n");
  const strange = text.indexOf("\ufffd");
  if (strange < 0) return text;
  const line = text.slice(0, strange).split("\n").length;
  throw new RangeError(`line ${line} is not in UTF-8 or UTF-16; save the file in one of these`);
}

/** Recognizes the encoding by the byte order mark. Without one, every other byte of plain letters in UTF-16 is zero. */
function encodingOf([first, second]: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return "utf-16le";
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return "utf-16be";
  return "utf-8";
}
