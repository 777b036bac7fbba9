import { tmpdir } from "node:os";
import { join } from "node:path";
import { defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";

// Tests run the sources, but for those that start the program as it is installed. Every worker thread that a test starts inherits
// the condition.
const condition = "@synod/source";

// Most of the start of a thread or a program is compiling, of which each would do its own.
process.env["NODE_COMPILE_CACHE"] ??= join(tmpdir(), "node-compile-cache");

/** Files that take long would otherwise begin last, and keep one core waiting for the other. */
const longOnes = /(cluster|test-tools)\/test\/|apps\/synod\/test\//;

class LongOnesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    const isLong = ({ moduleId }: TestSpecification): boolean => longOnes.test(moduleId);
    return [...sorted.filter(isLong), ...sorted.filter((file) => !isLong(file))];
  }
}

export default defineConfig({
  test: {
    reporters: ["default", "./tools/slowest-files.ts"],
    include: ["tools/*.test.ts", "packages/*/test/**/*.test.ts", "apps/*/test/**/*.test.ts"],
    pool: "forks",
    // Node loads the sources itself. Vite would make each use of an imported name a call, which slows the simulator.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    globalSetup: "tools/bundled-threads.ts",
    setupFiles: "tools/before-each-file.ts",
    // All cores: one would be left idle otherwise, half of a small machine.
    maxWorkers: "100%",
    // Threads strip types with WebAssembly. Node 24 may abort if one ends while that code is collected: nodejs/node issue 64500.
    execArgv: [`--conditions=${condition}`, "--no-wasm-code-gc"],
    sequence: { sequencer: LongOnesFirst },
    // Against tests that never end; how fast a machine is decides no test.
    testTimeout: 180_000,
    hookTimeout: 180_000,
    expect: { poll: { timeout: 60_000 } },
    // Files share a worker and its modules: loading those anew took a third of the time. What a test changes, it restores.
    isolate: false,
  },
});
