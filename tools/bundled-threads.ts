/**
 * Starts the threads of tests from a few files. Finding, compiling and loading modules takes most of a thread's start,
 * and a cluster of three nodes has up to nine threads. Each test run that starts threads bundles these files from the
 * sources.
 */
import { dirname, join, relative, sep } from "node:path";
import { pathToFileURL } from "node:url";
import { rolldown } from "rolldown";
import type { Plugin } from "vite";
import type {} from "vitest/node";
import { root } from "./workspace.ts";

const folder = join(root, "node_modules", ".synod-threads");

/** Modules that start threads, and the scripts of these threads. Each module looks for its script in its own folder. */
const scripts: ReadonlyMap<string, string> = new Map([
  ["packages/actors/src/worker-script.ts", "packages/actors/src/worker.ts"],
  ["packages/signatures/src/pool.ts", "packages/signatures/src/pool-thread.ts"],
  ["packages/test-tools/src/check/pool.ts", "packages/test-tools/src/check/worker.ts"],
]);

/** The path of the bundle for a source file. */
const asBuilt = (path: string): string => join(folder, path.replace(/\.ts$/, ".js"));

const pathOf = (id: string): string => relative(root, id).replaceAll(sep, "/");

async function bundleScript(path: string, condition: string): Promise<void> {
  const graph = await rolldown({
    input: join(root, path),
    platform: "node",
    preserveEntrySignatures: "strict",
    resolve: { conditionNames: [condition, "node", "import"] },
  });
  await graph.write({ dir: dirname(asBuilt(path)), entryFileNames: "[name].js", chunkFileNames: "bundled/[name].js" });
  await graph.close();
}

/**
 * Tells modules that start threads that they are in the folder with the bundles, because they look for the scripts in
 * their own folder.
 *
 * @param condition the condition by which packages export their sources
 */
export function bundledThreads(condition: string): Plugin {
  const made = new Map<string, Promise<void>>();
  return {
    name: "bundled-threads",
    enforce: "pre",
    // Coverage needs runs of the sources, not of bundles.
    apply: () => process.env["NODE_V8_COVERAGE"] === undefined,
    // Otherwise Vitest would reuse the module from an earlier run, and its threads would run old code.
    configureVitest: ({ defineCacheKeyGenerator }) =>
      defineCacheKeyGenerator(({ id }) => (scripts.has(pathOf(id)) ? false : undefined)),
    async transform(code, id) {
      const path = pathOf(id);
      const script = scripts.get(path);
      if (script === undefined) return undefined;
      if (!made.has(script)) made.set(script, bundleScript(script, condition));
      await made.get(script);
      return { code: code.replaceAll("import.meta.url", JSON.stringify(pathToFileURL(asBuilt(path)).href)), map: null };
    },
  };
}
