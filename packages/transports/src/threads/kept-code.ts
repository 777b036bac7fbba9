/**
 * Keeps the code that Synod's threads load in memory that they share, so that a later thread runs the same code, whatever is on disk by
 * then. A thread gets `openStore` and `loadThrough` as text, before it loads any file. So these two must use nothing but globals.
 */
import { readFileSync } from "node:fs";
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";

interface Store {
  has(key: string): boolean;
  /** Returns the first value that any thread has made for the key. */
  keep<Value>(key: string, make: () => Value): Value;
}

/** Set while a thread imports machines. A program may evaluate a module again, as a test runner does, and then has another edition of it. */
export interface Edition {
  readonly name: string;
  /** Throws if the file, which has just been read, does not belong to the edition. */
  readonly check?: ((url: string) => void) | undefined;
}

const memoryKey = "synod.keptCode";
const maxByteLength = 2 ** 30;
let opened: Store | undefined;

export function setEdition(edition: Edition): void {
  Reflect.set(globalThis, Symbol.for("synod.edition"), edition);
}

/** Keeps a script of Synod and the files that it imports, for a thread that may start much later. */
export function keepScript(url: URL): void {
  const store = (opened ??= openStore(sharedMemory()));
  const pending = new Set([url.href]);
  const keepAll = (): void => {
    for (const each of pending) {
      const format = each.endsWith(".ts") ? "module-typescript" : "module";
      const { source } = store.keep(` ${each}`, () => ({ format, source: readFileSync(new URL(each)) }));
      for (const [, path = ""] of String(source).matchAll(/^(?:import|(?:import|export|\}) .*\bfrom) "(\.[^"]+)";$/gm))
        pending.add(new URL(path, each).href);
    }
  };
  store.keep(`script ${url.href}`, keepAll);
}

/** The statement with which a thread begins to load through the store. */
export function keptCodePrelude(): string {
  const memory = `process.getBuiltinModule("node:worker_threads").getEnvironmentData("${memoryKey}")`;
  return `(${String(loadThrough)})((${String(openStore)})(${memory}));`;
}

/** Threads inherit it from the thread that starts them. */
function sharedMemory(): SharedArrayBuffer {
  const inherited: unknown = getEnvironmentData(memoryKey);
  if (inherited !== undefined) return inherited as SharedArrayBuffer;
  const memory = new SharedArrayBuffer(8, { maxByteLength });
  setEnvironmentData(memoryKey, memory);
  return memory;
}

/**
 * A linked list without locks, because a thread may be ended at any time. The memory begins with the link to the first entry and the
 * number of bytes in entries. An entry has the link to the next one, the lengths of its key and its value, and then these two.
 */
function openStore(memory: SharedArrayBuffer): Store {
  const { serialize, deserialize } = process.getBuiltinModule("node:v8");
  const values = new Map<string, Uint8Array>();
  let last = 0;

  function readNewEntries(): void {
    for (let next: number; (next = Atomics.load(new Int32Array(memory, last, 1), 0)) !== 0; last = next) {
      const [, keyBytes = 0, valueBytes = 0] = new Int32Array(memory, next, 3);
      const key = Buffer.from(new Uint8Array(memory, next + 12, keyBytes)).toString();
      if (!values.has(key)) values.set(key, new Uint8Array(memory, next + 12 + keyBytes, valueBytes));
    }
  }

  function append(key: Uint8Array, value: Uint8Array): void {
    const bytes = 12 + 4 * Math.ceil((key.length + value.length) / 4);
    const at = 8 + Atomics.add(new Int32Array(memory, 4, 1), 0, bytes);
    try {
      if (memory.byteLength < at + bytes) memory.grow(at + bytes);
    } catch (cause) {
      // Another thread may have grown it further meanwhile.
      if (memory.byteLength < at + bytes) throw new RangeError("no memory is left for the code of threads", { cause });
    }
    new Int32Array(memory, at, 3).set([0, key.length, value.length]);
    new Uint8Array(memory, at + 12, key.length).set(key);
    new Uint8Array(memory, at + 12 + key.length, value.length).set(value);
    while (Atomics.compareExchange(new Int32Array(memory, last, 1), 0, 0, at) !== 0) readNewEntries();
  }

  function has(key: string): boolean {
    readNewEntries();
    return values.has(key);
  }

  return {
    has,
    keep(key, make) {
      if (!has(key)) append(Buffer.from(key), serialize(make()));
      readNewEntries();
      return deserialize(Buffer.from(values.get(key) ?? []));
    },
  };
}

function loadThrough(store: Store): void {
  const { readFileSync } = process.getBuiltinModule("node:fs");
  const edition = (): Edition => Reflect.get(globalThis, Symbol.for("synod.edition")) ?? { name: "" };
  const { registerHooks, isBuiltin } = process.getBuiltinModule("node:module");
  // Node 22.20 gives CommonJS that is imported through a hook a `require` that lacks `cache` and more. Strict mode must stay first.
  const head = /^(?:#!.*[\r\n])?(?:\s|\/\/.*[\r\n]|\/\*[^]*?\*\/)*(?:"use strict"|'use strict')?/;
  const wholeRequire = '$&;if (!require.cache) require = process.getBuiltinModule("module").createRequire(__filename);';
  registerHooks({
    resolve(specifier, context, next) {
      if (isBuiltin(specifier)) return next(specifier, context);
      const { name } = edition();
      const { parentURL = "", conditions, importAttributes } = context;
      const parent = parentURL.startsWith("file:") ? parentURL : undefined;
      const path = /^(\.|file:)/.test(specifier) ? URL.parse(specifier, parent)?.href : undefined;
      if (name === "" && path !== undefined && store.has(` ${path}`)) return { url: path, shortCircuit: true };
      const key = JSON.stringify([name, specifier, parent, [...conditions], importAttributes]);
      return { ...store.keep(key, () => ({ ...next(specifier, context) })), shortCircuit: true };
    },
    load(url, context, next) {
      if (!url.startsWith("file:")) return next(url, context);
      const { name, check } = edition();
      const fromDisk = (): ReturnType<typeof next> => {
        try {
          return next(url, context);
        } catch (failure) {
          // Beside a loader of `module.register`, older releases of Node fail because they leave out the source of CommonJS.
          if (Object(failure).code !== "ERR_INVALID_RETURN_PROPERTY_VALUE") throw failure;
          return { format: "commonjs", source: readFileSync(new URL(url), "utf8") };
        }
      };
      const { format, source } = store.keep(`${name} ${url}`, () => {
        const loaded = fromDisk();
        check?.(url);
        return { format: loaded.format, source: loaded.source };
      });
      if (source === undefined || format === "wasm") return { format, source, shortCircuit: true };
      const text = typeof source === "string" ? source : new TextDecoder().decode(source);
      const isImportedCommonJs = format?.startsWith("commonjs") === true && [...context.conditions].includes("import");
      return { format, source: isImportedCommonJs ? text.replace(head, wholeRequire) : text, shortCircuit: true };
    },
  });
}
