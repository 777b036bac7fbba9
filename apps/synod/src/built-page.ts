/** The files of a web page that Vite has built. */
import { readdirSync, readFileSync } from "node:fs";
import { extname, join, posix, sep } from "node:path";

const types: Readonly<Record<string, string>> = {
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".jpg": "image/jpeg",
};

export interface PageFile {
  readonly type: string;
  readonly bytes: Buffer;
}

/**
 * The files by their paths from the root of the address, and the index among them.
 * @throws Error when the page is missing or incomplete
 */
export function readBuiltPage(folder: string): { readonly page: Map<string, PageFile>; readonly index: PageFile } {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const pairs = files.map(({ parentPath, name }) => {
    const file = join(parentPath, name);
    const path = posix.join("/", ...file.slice(folder.length).split(sep));
    return [path, { type: types[extname(name)] ?? "application/octet-stream", bytes: readFileSync(file) }] as const;
  });
  const page = new Map(pairs);
  const index = page.get("/index.html");
  // An interrupted build leaves an empty folder.
  if (index === undefined) throw new Error(`${folder} has no index.html`);
  return { page, index };
}
