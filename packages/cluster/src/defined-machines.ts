/** Finds the modules of defined machines, which worker threads import. */
import type { DefinitionsModule } from "@synod/actors";
import { builtInMachines, type MachineDefinition } from "@synod/machines/internal";
import { realpathSync } from "node:fs";
import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";

export function isDefinitions(value: unknown): boolean {
  return Array.isArray(value) && value.every((each) => typeof each?.commands === "object" && "url" in each);
}

/** Describes the first name that cannot be used. */
export function faultOfNames(machines: readonly MachineDefinition[]): string | undefined {
  const names = [...builtInMachines, ...machines].map(({ name }) => name);
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  return twice && `two machines have the name ${twice}; list only the newest version, and give it the option previous`;
}

export function modulesOf(machines: readonly MachineDefinition[]): readonly DefinitionsModule[] {
  if (machines.length === 0) return [];
  const program = programUrl();
  // In a CommonJS bundle, `import.meta` is empty.
  const byModule = Map.groupBy(machines, ({ url }) => url ?? program ?? "");
  return Array.from(byModule, ([url, defined]) => ({
    url,
    machines: defined.map(({ name, version }) => ({ name, version })),
    isProgram: url === program,
  }));
}

/** Undefined if the program is no file, as with `node --eval`. */
function programUrl(): string | undefined {
  const [, path = ""] = process.argv;
  try {
    // `node service` also finds service.js.
    return pathToFileURL(realpathSync(createRequire(process.execPath).resolve(path))).href;
  } catch (failure) {
    if (!(failure instanceof Error && "code" in failure)) throw failure;
    return undefined;
  }
}
