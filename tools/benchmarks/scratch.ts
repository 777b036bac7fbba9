/** The folder for the data of all measurements. It is also removed after Ctrl-C, because it can hold gigabytes. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export const scratch = mkdtempSync(join(tmpdir(), "synod-benchmarks-"));

// Servers that are still stopping may write more files.
process.on("exit", () => rmSync(scratch, { recursive: true, force: true, maxRetries: 10 }));
process.on("SIGINT", () => process.exit(130));
