import { join } from "node:path";
import { defineConfig } from "vite";

/** Modules for Node behind interfaces that the page implements itself. They are in the bundle, but never called. */
const unused =
  /\/packages\/((storage|signatures)\/src\/[\w-]+|(actors|client|transports)\/src\/([\w-]+\/)?[\w-]+)\.ts"/;

/** The replacement for a module that the page does without. */
function inPlace(name: string): string {
  return join(import.meta.dirname, "src", "shims", `${name}.ts`);
}

export default defineConfig(({ mode }) => ({
  // The page works in any folder of any static web server.
  base: "./",
  resolve: {
    conditions: ["@synod/source", "module", "browser", mode],
    // Hooks and signals work only with the same copy of Preact, even if an installation contains a second one.
    dedupe: ["preact"],
    alias: [
      { find: /^node:(path|timers)$/, replacement: inPlace("$1") },
      { find: "stubborn-fs", replacement: inPlace("stubborn-fs") },
      { find: "node:perf_hooks", replacement: inPlace("perf-hooks") },
      { find: /^@synod\/world(\/.*)?$/, replacement: inPlace("world") },
    ],
  },
  oxc: { jsx: { runtime: "automatic", importSource: "preact" } },
  build: {
    outDir: "dist/page",
    target: "es2023",
    modulePreload: false,
    rolldownOptions: {
      onLog(level, log, tell) {
        const isForNode = log.message.includes("externalized for browser compatibility");
        // An import that needs Node fails here, not in the browser as a blank page.
        if (isForNode && !unused.test(log.message.replaceAll("\\", "/"))) throw new Error(log.message);
        if (!isForNode) tell(level, log);
      },
    },
  },
  worker: { format: "es" },
}));
