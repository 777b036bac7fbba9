/** Finds the module of a state machine. The main thread checks it, and the threads of the roles import it. */
import { isThere } from "@synod/storage/internal";
import type { MachineModule } from "./control.ts";

/**
 * The built-in key-value store. It has a name instead of a file URL, so that it is found even if this code was moved or
 * bundled.
 */
export const keyValueModule: MachineModule = { url: "synod:key-value", factory: "newKeyValueMachine" };

/** Rejects with the error of the import. */
export function importMachine({ url }: MachineModule): Promise<Readonly<Record<string, unknown>>> {
  if (url === keyValueModule.url) return import("./key-value-machine.ts");
  // The module, or one that it imports, may be in TypeScript. Node strips types with WebAssembly, and Node 24 may abort if a thread
  // ends while that code is collected: nodejs/node issue 64500.
  process.getBuiltinModule("node:v8").setFlagsFromString("--no-wasm-code-gc");
  return import(asBuilt(url));
}

/**
 * Compiling a program does not change `new URL("./ledger.ts", import.meta.url)` in it, but then the file is named
 * `ledger.js`.
 */
function asBuilt(url: string): string {
  const built = url.replace(/\.([cm]?)ts$/, ".$1js");
  const isBuilt = url.startsWith("file:") && !isThere(new URL(url)) && isThere(new URL(built));
  return isBuilt ? built : url;
}
