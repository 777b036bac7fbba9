/** Loaded into the program. Kills it before the first call whose name and path match `TEST_KILL_AT`. */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";

const pattern = new RegExp(process.env["TEST_KILL_AT"] ?? "^$");

function watch(module: object, name: string): void {
  const call = new Proxy(Reflect.get(module, name), {
    apply(original, self, given: readonly unknown[]) {
      if (pattern.test(`${name} ${String(given[0])}`)) process.kill(process.pid, "SIGKILL");
      return Reflect.apply(original, self, given);
    },
  });
  Reflect.set(module, name, call);
}

for (const name of ["readFileSync", "renameSync"]) watch(fs, name);
for (const name of ["readFile", "open"]) watch(fs.promises, name);
syncBuiltinESMExports();
