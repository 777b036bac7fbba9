/** Vitest runs this before each test file. */
import { useBundledThreads } from "./bundled-threads.ts";

// Coverage needs runs of the sources, not of bundles.
if (process.env["NODE_V8_COVERAGE"] === undefined) useBundledThreads();
