/** Finds the script for worker threads. It is beside this module, both in the sources and in the build. */
import { isThere } from "@synod/storage/internal";

/** @throws Error when a bundler has left the script out */
export function workerScript(): URL {
  // In a bundle, this URL names the bundle instead. In a CommonJS bundle it is undefined.
  const here: string | undefined = import.meta.url;
  if (here !== undefined) {
    const script = new URL(`./worker${here.endsWith(".ts") ? ".ts" : ".js"}`, here);
    if (isThere(script)) return script;
  }
  throw new Error(
    "the script for worker threads is missing, because this program was bundled: leave packages out of the bundle " +
      "(esbuild: --packages=external) and install them beside it",
  );
}
