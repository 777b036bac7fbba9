/**
 * `synod play --export FOLDER`: the playground as files, for any web server.
 */
import { isThere } from "@synod/storage";
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative, sep } from "node:path";
import { gzipSync } from "node:zlib";
import * as Effect from "effect/Effect";
import { ProgramError } from "@synod/cli/failure";
import { readPage } from "./page.ts";

export interface Exported {
  readonly files: number;
  /** The size of the files after the web server has compressed them. */
  readonly compressedBytes: number;
}

/**
 * Replaces an earlier export. Refuses a folder that contains anything else. With the address at which the folder will be
 * served, previews of links have pictures.
 */
export function exportPage(folder: string, address?: URL): Effect.Effect<Exported, ProgramError> {
  return Effect.try({
    try: () => {
      const files = readPage(undefined, address);
      if (folder === "") throw new Error("the name is empty: name a folder");
      const earlier = filesIn(folder);
      const other = earlier.find((path) => !isExported(folder, path));
      if (other !== undefined) {
        throw new Error(`it has other files in it, such as ${other}: name a folder that is new or empty`);
      }
      for (const path of earlier) rmSync(join(folder, path));
      for (const [path, { bytes }] of files) {
        const file = join(folder, path);
        mkdirSync(dirname(file), { recursive: true });
        writeFileSync(file, bytes);
      }
      const compressedBytes = [...files.values()].reduce((sum, { bytes }) => sum + gzipSync(bytes).length, 0);
      return { files: files.size, compressedBytes };
    },
    catch: (failure) => {
      const why = failure instanceof Error ? failure.message : String(failure);
      return new ProgramError({ message: `play: the page cannot be written to ${JSON.stringify(folder)}: ${why}` });
    },
  });
}

/** The files in a folder, by their paths within it. */
function filesIn(folder: string): readonly string[] {
  const entries = isThere(folder) ? readdirSync(folder, { recursive: true, withFileTypes: true }) : [];
  const files = entries.filter((entry) => !entry.isDirectory());
  return files.map(({ parentPath, name }) => relative(folder, join(parentPath, name)).replaceAll(sep, "/"));
}

/** Whether an export of any release has written a file: a page, the picture of a page, or a bundle with a hash in its name. */
function isExported(folder: string, path: string): boolean {
  const isPage = (name: string): boolean =>
    isThere(join(folder, name)) &&
    /<title>([^<]* – )?Synod playground<\/title>/.test(readFileSync(join(folder, name), "utf8"));
  const [, pictured] = /^assets\/([\w-]+)\.jpg$/.exec(path) ?? [];
  if (pictured !== undefined) return isPage(`${pictured}.html`);
  if (/^assets\/[\w.-]+-[\w-]{8}\.(js|css)$/.test(path)) return isPage("index.html");
  return /^[\w-]+\.html$/.test(path) && isPage(path);
}
