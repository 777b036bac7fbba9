import { defineConfig } from "vitest/config";

// Tests that need a browser are not part of `npm test`, because not every machine has one.
export default defineConfig({
  test: {
    root: import.meta.dirname,
    include: ["browser/*.test.ts"],
    // Node loads the built packages itself, which is seconds faster.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    // These limits only end tests that hang. No test depends on the speed of the machine.
    testTimeout: 180_000,
    hookTimeout: 180_000,
  },
});
