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

/** @param get returns the loader of the code that runs, or undefined if that code was not imported for its machines */
export function setDefinitionLoader<Definition>(get: () => DefinitionLoader<Definition> | undefined): void {
  Object.defineProperty(globalThis, loaderKey, { get, configurable: true });
}

function loader(): DefinitionLoader | undefined {
  return Reflect.get(globalThis, loaderKey);
}

const variantKey = Symbol.for("synod.definitionVariant");
const uptimeKey = Symbol.for("synod.definitionUptime");
/** By `import.meta`, which is a new object whenever its module runs again: how often each name and version was defined. */
const counts = new WeakMap<object, Map<string, number>>();
/** A CommonJS bundle is one module, but has an empty `import.meta` for each of its source files. */
const bundle = {};

export function registerDefinition(
  definition: { readonly name: string; readonly version: number },
  meta: { readonly url?: string | undefined },
): void {
  const module = meta.url === undefined ? bundle : meta;
  const ofModule = counts.get(module) ?? new Map<string, number>();
  const key = `${definition.name} ${definition.version}`;
  const variant = ofModule.get(key) ?? 0;
  counts.set(module, ofModule.set(key, variant + 1));
  Object.defineProperty(definition, variantKey, { value: variant });
  // A browser has no process.
  Object.defineProperty(definition, uptimeKey, { value: Reflect.get(globalThis, "process")?.uptime?.() });
  loader()?.defined(definition);
}

/** How many definitions with the same name and version its module has made before it, for example with other constants. */
export function variantOf(definition: object): number {
  return Reflect.get(definition, variantKey) ?? 0;
}

/** The `process.uptime()` at which it was defined. Unlike the date, tests do not fake that. */
export function uptimeOf(definition: object): number | undefined {
  return Reflect.get(definition, uptimeKey);
}

/** Never resolves if the program was imported only for its machines, so that the program runs only once. */
export function inProgramOnly(): Promise<void> {
  const present = loader();
  return present === undefined ? Promise.resolve() : new Promise(() => present.starts());
}
