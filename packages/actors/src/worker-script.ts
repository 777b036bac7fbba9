/** Starts a worker thread from a script of Synod. */
import { isThere } from "@synod/storage/internal";
import { Worker, type WorkerOptions } from "node:worker_threads";

/**
 * The memory for new objects. V8 would let it grow to 200 MB in a busy thread, although the objects of a turn are garbage when the
 * turn ends.
 */
const youngMegabytes = 12;

export interface Script {
  /** Without its extension. */
  readonly name: string;
  /** The URL of a module in the same folder, both in the sources and in the build. It is undefined in a CommonJS bundle. */
  readonly beside: string | undefined;
}

/** A thread of a node that runs alone in its process. */
export interface SeparateThread {
  readonly script: Script;
  /** What the script needs beside the `ThreadSettings`. */
  readonly settings: () => object;
  /** The functions that the thread may call. */
  readonly calls: object;
  /** What an operator must do when the node has lost its promises. */
  readonly remedy: string;
  /** Called after each start of the thread. */
  readonly started: () => void;
}

export const workerScript: Script = { name: "worker", beside: import.meta.url };

/** @throws Error when the thread cannot be started, or a bundler has left its script out */
export function startWorker({ name, beside }: Script, options: WorkerOptions): Worker {
  const url = beside && new URL(`./${name}${beside.endsWith(".ts") ? ".ts" : ".js"}`, beside);
  if (!url || !isThere(url)) {
    throw new Error(
      "the script for worker threads is missing, because this program was bundled: leave packages out of the bundle " +
        "(esbuild: --packages=external) and install them beside it",
    );
  }
  // Worker threads inherit Node's options, but refuse this one, which applies only to the main program.
  const isTyped = process.execArgv.some((option) => option.startsWith("--input-type"));
  return new Worker(url, {
    ...options,
    // The module of a machine may read the arguments of the program.
    argv: process.argv.slice(2),
    resourceLimits: { maxYoungGenerationSizeMb: youngMegabytes, ...options.resourceLimits },
    ...(isTyped ? { execArgv: [] } : {}),
  });
}
