/**
 * Lets a worker thread find the definitions of a module that it imports. The module need not export them, and may be the
 * program itself, as in a bundle. The thread may have several copies of this file, so they meet in a global.
 */

export interface DefinitionLoader<Definition = object> {
  defined(definition: Definition): void;
  /** The imported module is about to start a node or a client. */
  starts(): void;
}

const loaderKey = Symbol.for("synod.definitionLoader");

export function setDefinitionLoader<Definition>(loader: DefinitionLoader<Definition> | undefined): void {
  Reflect.set(globalThis, loaderKey, loader);
}

function loader(): DefinitionLoader | undefined {
  return Reflect.get(globalThis, loaderKey);
}

export function registerDefinition(definition: object): void {
  loader()?.defined(definition);
}

/** Never resolves in a thread that imports the program only for its machines, so that the program runs only once. */
export function inProgramOnly(): Promise<void> {
  const present = loader();
  return present === undefined ? Promise.resolve() : new Promise(() => present.starts());
}
