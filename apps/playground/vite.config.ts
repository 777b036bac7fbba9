import { join } from "node:path";
import { defineConfig } from "vite";

/**
 * Modules for Node behind interfaces that the simulator implements itself. They are in the bundle, but never called.
 */
const unused =
  /\/packages\/((storage|signatures)\/src\/[\w-]+|(actors|client|transports)\/src\/([\w-]+\/)?[\w-]+)\.ts"/;

/** The replacement for a module of Node. */
function inPlace(name: string): string {
  return join(import.meta.dirname, "src", "world", `${name}.ts`);
}

export default defineConfig(({ mode }) => ({
  // The page works in any folder of any static web server.
  base: "./",
  resolve: {
    conditions: ["@synod/source", "module", "browser", mode],
    // Hooks and signals work only with the same copy of Preact, even if an installation contains a second one.
    dedupe: ["preact"],
    alias: {
      "node:path": inPlace("path"),
      "node:timers": inPlace("timers"),
      "node:perf_hooks": inPlace("perf-hooks"),
      "node:async_hooks": inPlace("async-hooks"),
      "stubborn-fs": inPlace("stubborn-fs"),
    },
  },
  oxc: { jsx: { runtime: "automatic", importSource: "preact" } },
  build: {
    outDir: "dist/page",
    target: "es2023",
    modulePreload: false,
    // In kB. The page needs its largest chunk at the start, so smaller chunks would not load sooner.
    chunkSizeWarningLimit: 1000,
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
