/**
 * Starts the threads of tests from a few files. Finding, compiling and loading modules takes most of a thread's start,
 * and a cluster of three nodes has up to nine threads. Each test run bundles these files from the sources.
 */
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { registerHooks } from "node:module";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import type { RenderedChunk } from "rolldown";
import { root } from "./workspace.ts";

const folder = join(root, "node_modules", ".synod-threads");

/** Modules that start threads, and the scripts of these threads. Each module looks for its script in its own folder. */
const scripts: ReadonlyMap<string, string> = new Map([
  ["packages/actors/src/worker-handle.ts", "packages/actors/src/worker.ts"],
  ["packages/actors/src/executor/executor-handle.ts", "packages/actors/src/executor/executor-thread.ts"],
  ["packages/actors/src/rows/writer-handle.ts", "packages/actors/src/rows/writer-thread.ts"],
  ["packages/client/src/remote/stand-in.ts", "packages/client/src/remote/stand-in-thread.ts"],
  ["packages/node/src/threads/node-threads.ts", "packages/node/src/threads/consensus-thread.ts"],
  ["packages/node/src/threads/state-handle.ts", "packages/node/src/threads/state-thread.ts"],
  ["packages/signatures/src/pool.ts", "packages/signatures/src/pool-thread.ts"],
  ["packages/test-tools/src/check/pool.ts", "packages/test-tools/src/check/worker.ts"],
]);

/** The path of the bundle for a source file. */
const asBuilt = (path: string): string => join(folder, path.replace(/\.ts$/, ".js"));

/** What the machines of tests import. A thread would load hundreds of modules for each, which takes longer than its own start. */
const libraries: ReadonlyMap<string, string> = new Map([
  ["@synod/machines", "packages/machines/src/index.ts"],
  ["zod", "node_modules/zod/index.js"],
]);

/** Each script begins with this. The libraries share no code with it, as in a user's program. */
const useBundledLibraries = `{
  const urls = new Map(${JSON.stringify([...libraries].map(([name, path]) => [name, pathToFileURL(asBuilt(path))]))});
  process.getBuiltinModule("node:module").registerHooks({
    resolve: (name, context, next) =>
      next(urls.has(name) && /\\/(apps|packages)\\/[^/]+\\/test\\//.test(context.parentURL) ? urls.get(name) : name, context),
  });
}`;

/** Vitest calls this once, before the first test. */
export async function setup(): Promise<void> {
  const { rolldown } = await import("rolldown");
  const { outputOptions } = await import("./bundle.ts");
  // Without a type, Node would first parse a script as CommonJS.
  replace(join(folder, "package.json"), JSON.stringify({ type: "module" }));
  const threads = new Set([...scripts.values()].map((path) => join(root, path)));
  const banner = ({ facadeModuleId }: RenderedChunk): string =>
    threads.has(facadeModuleId ?? "") ? useBundledLibraries : "";
  const entries = [...scripts.values(), ...libraries.values()];
  for (const [dir, paths] of Map.groupBy(entries, (path) => dirname(asBuilt(path)))) {
    const graph = await rolldown({
      input: paths.map((path) => join(root, path)),
      platform: "node",
      preserveEntrySignatures: "strict",
      plugins: [{ name: "places", transform: (code, id) => withUrl(code, pathToFileURL(id).href) }],
      resolve: { conditionNames: ["@synod/source", "node", "import"] },
    });
    const { output } = await graph.generate({ ...outputOptions, dir, banner });
    await graph.close();
    for (const file of output) replace(join(dir, file.fileName), file.type === "chunk" ? file.code : file.source);
  }
}

/** Another test run may start a thread from the file at the same time, and must not read a part of it. */
function replace(path: string, content: string | Uint8Array): void {
  const temporary = `${path}.${process.pid}`;
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(temporary, content);
  renameSync(temporary, path);
}

const builtUrls = new Map(
  [...scripts.keys()].map((path) => [pathToFileURL(join(root, path)).href, pathToFileURL(asBuilt(path)).href]),
);
let isInUse = false;

/** A module that starts threads looks in the folder with the bundles. Any other one finds the files beside its source. */
function withUrl(code: string, url: string): string {
  // This one must know the bundle, because stack traces name that.
  if (url.endsWith("/stray-rejections.ts")) return code;
  return code.replaceAll("import.meta.url", JSON.stringify(builtUrls.get(url) ?? url));
}

/** Tells the modules that start threads that they are in the folder with the bundles. */
export function useBundledThreads(): void {
  if (isInUse) return;
  isInUse = true;
  registerHooks({
    load(url, context, next) {
      const loaded = next(url, context);
      return builtUrls.has(url) ? { ...loaded, source: withUrl(String(loaded.source), url) } : loaded;
    },
  });
}
