/** Imports the modules with defined machines into a worker thread, or into a command that replays a log. */
import { setDefinitionLoader, variantOf } from "@synod/machines/internal";
import type { DefinitionLoader, MachineDefinition } from "@synod/machines/internal";
import { errorMessage, isThere } from "@synod/storage/internal";
import { builtInMachines } from "@synod/workflows/internal";
import { setEdition } from "@synod/transports/internal/threads";
import { AsyncLocalStorage } from "node:async_hooks";
import { realpathSync, statSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { isMainThread } from "node:worker_threads";
import type { DefinitionsModule } from "./control.ts";
import { importMachine } from "./machine-module.ts";
import type { ProgramWatch } from "./program-watch.ts";

/** Every definition that this thread has seen. A module runs only once, even if several nodes share the thread. */
const defined: MachineDefinition[] = [];
const imports = new Map<string, Promise<readonly MachineDefinition[]>>();
/** Thrown through a program after its last definition, so that the rest of it does not run in this thread. */
const enough = new Error("this thread has imported the program only for its machines");
const loaders = new AsyncLocalStorage<DefinitionLoader<MachineDefinition>>();
let previous: Promise<unknown> = Promise.resolve();

/** The newest version of each machine. Rejects if a module cannot be imported, or lacks its machines. */
export async function importDefinitions(modules: readonly DefinitionsModule[]): Promise<readonly MachineDefinition[]> {
  const found: MachineDefinition[] = [];
  for (const module of modules) {
    const key = JSON.stringify(module);
    // The thread has one loader, so the imports take turns.
    const imported = imports.get(key) ?? previous.then(() => importChecked(module));
    imports.set(key, imported);
    previous = imported;
    found.push(...(await imported));
  }
  return newestOf(found);
}

/** A module may export a machine together with its earlier versions. */
function newestOf(found: readonly MachineDefinition[]): readonly MachineDefinition[] {
  const newest = new Map<string, MachineDefinition>();
  for (const each of found.toSorted((one, other) => other.version - one.version)) {
    if (!newest.has(each.name)) newest.set(each.name, each);
    let known = newest.get(each.name);
    while (known !== undefined && known !== each) known = known.previous;
    if (known !== undefined) continue;
    throw new TypeError(`two machines have the name ${each.name}; rename one, or make it the other's option previous`);
  }
  return [...newest.values()];
}

/** Rejects if the thread would run other code than the program has. */
async function importChecked(module: DefinitionsModule): Promise<readonly MachineDefinition[]> {
  const { url, isProgram, importedAt } = module;
  const watch = isProgram === true ? new (await import("./program-watch.ts")).ProgramWatch(url) : undefined;
  const name = String(importedAt ?? "");
  setEdition({ name, check: importedAt === undefined ? undefined : refusingChangesSince(importedAt) });
  try {
    const found = await importModule(module, watch);
    await watch?.check();
    return found;
  } finally {
    watch?.close();
    setEdition({ name });
  }
}

function refusingChangesSince(uptime: number): (url: string) => void {
  // The user's module may replace it.
  const { now } = Date;
  const sinceMs = now() + 1 - 1000 * (process.uptime() - uptime);
  return (url) => {
    const changedMs = statSync(new URL(url), { throwIfNoEntry: false })?.mtimeMs ?? 0;
    // A time in the future is from the clock of another host.
    if (changedMs > sinceMs && changedMs <= now() + 1)
      throw new Error(`${fileURLToPath(url)} has changed since the program imported its machines: restart the program`);
  };
}

async function importModule(
  { url, machines }: DefinitionsModule,
  watch: ProgramWatch | undefined,
): Promise<readonly MachineDefinition[]> {
  // A CommonJS bundle has no URL.
  const isOfModule = (each: MachineDefinition): boolean => fileOf(each.url ?? url) === fileOf(url);
  const wanted = (isExact = true): readonly MachineDefinition[] | undefined => {
    const all = machines?.flatMap(({ name, version, variant = 0 }) => {
      const alike = defined.filter((each) => each.name === name && each.version === version);
      return alike.find((each) => !isExact || (isOfModule(each) && variantOf(each) === variant)) ?? [];
    });
    return all?.length === machines?.length ? all : undefined;
  };
  const definedBefore = defined.length;
  const started = Promise.withResolvers<object>();
  const imported = importWith(url, {
    defined(definition) {
      defined.push(definition);
      watch?.defined();
      if (watch !== undefined && wanted() !== undefined) throw enough;
    },
    starts: () => started.resolve({}),
  });
  const exports = await Promise.race([imported, started.promise]).catch((failure: unknown) => {
    // The main thread has imported the same module. So this is code after the definitions that runs only there, such as a test.
    if (wanted(false) !== undefined) return {};
    throw isMainThread ? failure : notImported(url, failure);
  });
  const found = machines === undefined ? machinesOf(exports, defined.slice(definedBefore)) : wanted();
  if (found !== undefined && found.length > 0) return found;
  const names = machines?.map(({ name }) => name).join(", ");
  const alike = wanted(false);
  if (alike !== undefined && alike.length > 0) {
    const warning = `importing ${url} does not repeat the program's definition of ${names}, so the executors run an earlier one with that name and version`;
    process.emitWarning(`${warning}; call defineMachine at the top level`, "SynodWarning");
    return alike;
  }
  throw new TypeError(
    names === undefined
      ? `${url} exports no machine: export the result of defineMachine`
      : `importing ${url} does not define the machine ${names}: call defineMachine at the top level, before Synod is started, and not in a module that is preloaded; if the file has changed, restart the program`,
  );
}

/**
 * Imports a module, and keeps it from starting Synod. That also holds after the import, because a program may start Synod later.
 * In the main thread, only the module and its callbacks see the loader, because the command must still start its own client or node.
 */
function importWith(url: string, loader: DefinitionLoader<MachineDefinition>): Promise<object> {
  setDefinitionLoader(() => (isMainThread ? loaders.getStore() : loader));
  const load = () => importMachine({ url, factory: "" });
  return isMainThread ? loaders.run(loader, load) : load();
}

/** A program need not export its machines, and its exports cannot be read if it waits for the start of Synod. */
function machinesOf(exports: object, definedByImport: readonly MachineDefinition[]): readonly MachineDefinition[] {
  const exported = defined.filter((each) => Object.values(exports).includes(each));
  if (exported.length > 0) return exported;
  return definedByImport.filter(({ name }) => builtInMachines.every(({ definition }) => definition.name !== name));
}

/** Two URLs of a file may differ by symbolic links, or by a query. */
function fileOf(url: string): string {
  if (!url.startsWith("file:")) return url;
  const path = fileURLToPath(url);
  return isThere(path) ? realpathSync(path) : path;
}

function notImported(url: string, cause: unknown): unknown {
  const isOfLoading =
    cause instanceof SyntaxError || /^ERR_(MODULE_NOT_FOUND|UNKNOWN_FILE|UNSUPPORTED)/.test(Object(cause).code);
  if (!isOfLoading) return cause;
  const advice =
    "Threads load it with Node alone, without a test runner or bundler: compile it first, or import files with their real extensions, and use no enums or path aliases";
  return new Error(`a worker thread cannot import ${url}: ${errorMessage(cause)}. ${advice}`, { cause });
}
