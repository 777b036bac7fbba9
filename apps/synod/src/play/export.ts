/**
 * `synod play --export FOLDER`: the playground as files, for any web server.
 */
import { isThere } from "@synod/storage/internal";
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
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
      const earlier = pathsIn(folder);
      const exported = exportedAmong(folder, earlier);
      const other = earlier.find((path) => !exported.has(path));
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

/** The names in a folder, and in its folder of assets. An export has no other folders, and a user's may be very large. */
function pathsIn(folder: string): readonly string[] {
  const assets = (): readonly string[] => readdirSync(join(folder, "assets")).map((name) => `assets/${name}`);
  return isThere(folder) ? readdirSync(folder).flatMap((name) => (name === "assets" ? assets() : [name])) : [];
}

/** The files that an export of any release has written: pages, their pictures, and the bundles that the first page loads. */
function exportedAmong(folder: string, paths: readonly string[]): ReadonlySet<string> {
  const textOf = (path: string): string => readFileSync(join(folder, path), "utf8");
  const title = /<title>([^<]* – )?Synod playground<\/title>/;
  const pages = paths.filter((path) => /^[\w-]+\.html$/.test(path) && title.test(textOf(path)));
  const bundles = paths.filter((path) => /^assets\/[\w.-]+-[\w-]{8}\.(js|css)$/.test(path));
  const loaded = new Set<string>(pages.filter((path) => path === "index.html"));
  // The loop also visits the bundles that it adds.
  for (const path of loaded) {
    const text = textOf(path);
    for (const bundle of bundles) if (text.includes(basename(bundle))) loaded.add(bundle);
  }
  return new Set([...pages, ...pages.map((page) => `assets/${basename(page, ".html")}.jpg`), ...loaded]);
}
