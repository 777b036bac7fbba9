import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { onTestFinished, vi } from "vitest";

/** Until the test ends, a function of `node:fs` fails with this code for the paths that match. */
export function failFiles(name: "openSync" | "readFileSync" | "lstatSync", paths: RegExp, code: string): void {
  const real = fs[name];
  const spy = vi.spyOn(fs, name).mockImplementation((...given: unknown[]) => {
    if (paths.test(String(given[0]))) throw Object.assign(new Error(`${code}: made to fail`), { code });
    return Reflect.apply(real, fs, given);
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
}
