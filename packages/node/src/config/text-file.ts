/**
 * Reads text files as people save them: in UTF-8, or in UTF-16 with a byte order mark, and with the line ends of any system.
 */
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js";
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
  // The decoder follows a byte order mark and removes it. It replaces invalid bytes with U+FFFD.
  const text = legacyHookDecode(bytes).replaceAll(/\r\n?/g, "\n");
  if (text.includes("\0"))
    throw new RangeError("it has zero bytes, as UTF-16 without a byte order mark has; save the file in UTF-8");
  const strange = text.indexOf("\ufffd");
  if (strange < 0) return text;
  const line = text.slice(0, strange).split("\n").length;
  throw new RangeError(`line ${line} is not in UTF-8 or UTF-16; save the file in UTF-8`);
}
