import { defineConfig } from "vite";

export default defineConfig({
  // Hooks and signals work only with the same copy of Preact, even if an installation contains a second one.
  resolve: { dedupe: ["preact"] },
  oxc: { jsx: { runtime: "automatic", importSource: "preact" } },
  build: { outDir: "dist/page", target: "es2023", modulePreload: false },
});
