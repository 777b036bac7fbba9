/** Finds the modules of defined machines, which worker threads import. */
import type { DefinitionsModule } from "@synod/actors/internal";
import { uptimeOf, variantOf, type MachineDefinition } from "@synod/machines/internal";
import { realpathSync } from "node:fs";
import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";

export function modulesOf(machines: readonly MachineDefinition[]): readonly DefinitionsModule[] {
  if (machines.length === 0) return [];
  const programs = programUrls();
  // In a CommonJS bundle, `import.meta` is empty.
  const byModule = Map.groupBy(machines, ({ url }) => url ?? programs[0] ?? "");
  return Array.from(byModule, ([url, defined]) => ({
    url,
    machines: defined.map((each) => ({ name: each.name, version: each.version, variant: variantOf(each) })),
    isProgram: programs.includes(url),
    importedAt: defined.map(uptimeOf).at(-1),
  }));
}

/** The URLs that the module of a program can have, depending on `--preserve-symlinks-main`; none if it is no file. */
function programUrls(): readonly string[] {
  const [, started = ""] = process.argv;
  // pm2 starts a script of its own, which imports the program.
  const path = /ProcessContainer\w*\.js$/.test(started) ? (process.env["pm_exec_path"] ?? started) : started;
  try {
    // `node service` also finds service.js.
    return [realpathSync(createRequire(process.execPath).resolve(path)), path].map((each) => pathToFileURL(each).href);
  } catch (failure) {
    if (!(failure instanceof Error && "code" in failure)) throw failure;
    return [];
  }
}
