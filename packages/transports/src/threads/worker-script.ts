/** Starts a worker thread from a script of Synod. */
import { fileURLToPath } from "node:url";
import { Worker, type WorkerOptions } from "node:worker_threads";
import { keepScript, keptCodePrelude } from "./kept-code.ts";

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

/** Reads a script now, so that its threads do not depend on the disk. @throws Error when a bundler has left it out */
export function prepareScript({ name, beside }: Script): URL {
  const missing =
    "the script for worker threads is missing, because this program was bundled: leave packages out of the bundle " +
    "(esbuild: --packages=external) and install them beside it";
  if (!beside) throw new Error(missing);
  const url = new URL(`./${name}${beside.endsWith(".ts") ? ".ts" : ".js"}`, beside);
  try {
    keepScript(url);
  } catch (cause) {
    throw Object(cause).code === "ENOENT" ? new Error(missing, { cause }) : cause;
  }
  return url;
}

/**
 * @param first a statement that the thread runs before it loads anything
 * @throws Error when the thread cannot be started, or a bundler has left its script out
 */
export function startWorker(script: Script, options: WorkerOptions, first = ""): Worker {
  const url = prepareScript(script);
  const start = `${first}${keptCodePrelude()}await import(${JSON.stringify(url)});\n//# sourceURL=node:synod`;
  // Worker threads inherit Node's options, but refuse this one, which applies only to the main program.
  const isTyped = process.execArgv.some((option) => option.startsWith("--input-type"));
  return new Worker(new URL(`data:text/javascript,${encodeURIComponent(start)}`), {
    ...options,
    // The module of a machine may read the arguments of the program.
    argv: [fileURLToPath(url), ...process.argv.slice(2)],
    resourceLimits: { maxYoungGenerationSizeMb: youngMegabytes, ...options.resourceLimits },
    ...(isTyped ? { execArgv: [] } : {}),
  });
}
