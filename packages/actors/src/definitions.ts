/** Imports the modules with defined machines into a worker thread. */
import { setDefinitionLoader, type MachineDefinition } from "@synod/machines/internal";
import { isMainThread } from "node:worker_threads";
import type { DefinitionsModule } from "./control.ts";
import { importMachine } from "./machine-module.ts";

/** Every definition that this thread has seen. A module runs only once, even if several nodes share the thread. */
const defined: MachineDefinition[] = [];
const imports = new Map<string, Promise<readonly MachineDefinition[]>>();
/** Thrown through a program after its last definition, so that the rest of it does not run in this thread. */
const enough = new Error("this thread has imported the program only for its machines");
let previous: Promise<unknown> = Promise.resolve();

/** The newest version of each machine. Rejects if a module cannot be imported, or lacks its machines. */
export async function importDefinitions(modules: readonly DefinitionsModule[]): Promise<readonly MachineDefinition[]> {
  const found: MachineDefinition[] = [];
  for (const module of modules) {
    const key = JSON.stringify(module);
    // The thread has one loader, so the imports take turns.
    const imported = imports.get(key) ?? previous.then(() => importModule(module));
    imports.set(key, imported);
    previous = imported;
    found.push(...(await imported));
  }
  // A command that reads data with these machines may start a client afterwards.
  if (isMainThread) setDefinitionLoader(undefined);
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

async function importModule({ url, machines, isProgram }: DefinitionsModule): Promise<readonly MachineDefinition[]> {
  const wanted = (): readonly MachineDefinition[] | undefined => {
    const all = machines?.flatMap(
      ({ name, version }) => defined.find((each) => each.name === name && each.version === version) ?? [],
    );
    return all?.length === machines?.length ? all : undefined;
  };
  const started = Promise.withResolvers<Record<string, unknown>>();
  setDefinitionLoader<MachineDefinition>({
    defined(definition) {
      defined.push(definition);
      if (isProgram === true && wanted() !== undefined) throw enough;
    },
    starts: () => started.resolve({}),
  });
  const exports = await Promise.race([importMachine({ url, factory: "" }), started.promise]).catch(
    (failure: unknown) => {
      // The main thread has imported the same module. So this is code after the definitions that runs only there, such as a test.
      if (wanted() === undefined) throw failure;
      return {};
    },
  );
  const found = machines === undefined ? defined.filter((each) => Object.values(exports).includes(each)) : wanted();
  if (found !== undefined && found.length > 0) return found;
  const names = machines?.map(({ name }) => name).join(", ");
  throw new TypeError(
    names === undefined
      ? `${url} exports no machine: export the result of defineMachine`
      : `importing ${url} does not define the machine ${names}: call defineMachine at the top level, before Synod is started`,
  );
}
