/**
 * `synod play --export FOLDER`: the playground as files, for any web server.
 */
import { isThere } from "@synod/storage";
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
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
      if (holdsOther(folder)) throw new Error("it has other files in it: name a folder that is new or empty");
      for (const earlier of isThere(folder) ? readdirSync(folder) : [])
        rmSync(join(folder, earlier), { recursive: true });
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

/** The folder with all files except the pages. */
const assets = "assets";

function holdsOther(folder: string): boolean {
  if (!isThere(folder)) return false;
  const isPage = (name: string): boolean =>
    name.endsWith(".html") &&
    statSync(join(folder, name)).isFile() &&
    /<title>[^<]*Synod playground<\/title>/.test(readFileSync(join(folder, name), "utf8"));
  const names = readdirSync(folder);
  return names.length > 0 && !(names.includes("index.html") && names.every((name) => name === assets || isPage(name)));
}
