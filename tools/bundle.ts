/**
 * Bundles many built modules into a few files. Finding and loading modules takes most of a start, and each thread does
 * it for itself.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, isAbsolute, join, relative } from "node:path";
import { rolldown, type OutputChunk, type OutputOptions, type Plugin } from "rolldown";
import { filesIn, slashed } from "./workspace.ts";

/** The folder for code that several of the files share or load later. */
export const bundled = "bundled";

/** One letter outside Latin-1 would make V8 store the whole file with two bytes per letter, in each thread. */
export const outputOptions: OutputOptions = {
  chunkFileNames: `${bundled}/[name].js`,
  // Errors show the name of their class, and `synod explore` knows roles by it.
  keepNames: true,
  comments: { jsdoc: false },
  minify: { compress: false, mangle: false, codegen: { removeWhitespace: false, asciiOnly: true } },
};

/** Lets a module find the files of its original folder, whatever file it is bundled into. */
function staysAt(folder: string): Plugin {
  const mark = "synod:place:";
  return {
    name: "stays",
    transform(code, id) {
      if (!isAbsolute(id)) return null;
      const place = JSON.stringify(mark + slashed(relative(folder, id)));
      // The URL is undefined if a user bundles this file again as CommonJS.
      return code.replaceAll("import.meta.url", `(import.meta.url && new URL(${place}, import.meta.url).href)`);
    },
    renderChunk(code, { fileName }) {
      const toFolder = slashed(relative(dirname(fileName), "."));
      return code.replaceAll(mark, toFolder === "" ? "./" : `${toFolder}/`);
    },
  };
}

/** All files that were replaced by bundles. */
const made = new Set<string>();

/** A bundle inside another one would bring a second copy of each class, for which `instanceof` is false. */
const bundlesOnce: Plugin = {
  name: "once",
  load(id) {
    if (made.has(id)) throw new Error(`${id} is bundled as a script, and also imported by another one: rename it`);
    return null;
  },
};

/** The licences of the packages that contain these modules. */
function licencesOf(modules: readonly string[]): string {
  const folders = modules.flatMap((path) => /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(slashed(path)) ?? []);
  const files = [...new Set(folders)]
    .sort()
    .flatMap((folder) => filesIn(folder, "LICEN[CS]E*").map((file) => join(folder, file)));
  return files.map((file) => `${basename(dirname(file))}\n\n${readFileSync(file, "utf8")}`).join("\n\n");
}

/**
 * Replaces each file by a bundle that contains everything it imports.
 *
 * @param folder absolute; shared code is in its folder `bundled`
 * @param files relative to the folder, such as "dist/worker.js"
 * @param apart names of the packages that are not bundled but imported
 * @returns all files that contain code now, absolute
 */
export async function bundle(
  folder: string,
  files: readonly string[],
  apart: readonly string[],
): Promise<readonly string[]> {
  const graph = await rolldown({
    input: Object.fromEntries(files.map((file) => [file.replace(/\.js$/, ""), join(folder, file)])),
    external: (id) => apart.some((name) => id === name || id.startsWith(`${name}/`)),
    platform: "node",
    preserveEntrySignatures: "strict",
    // A module that the command loads on demand may be one that an exported module needs at once.
    checks: { ineffectiveDynamicImport: false },
    plugins: [bundlesOnce, staysAt(folder)],
  });
  const { output } = await graph.generate(outputOptions);
  await graph.close();
  const chunks = output.filter((one): one is OutputChunk => one.type === "chunk");
  const licences = { fileName: `${bundled}/LICENSES`, code: licencesOf(chunks.flatMap(({ moduleIds }) => moduleIds)) };
  for (const { fileName, code } of licences.code === "" ? chunks : [...chunks, licences]) {
    mkdirSync(dirname(join(folder, fileName)), { recursive: true });
    writeFileSync(join(folder, fileName), code);
    made.add(join(folder, fileName));
  }
  return chunks.map(({ fileName }) => join(folder, fileName));
}
