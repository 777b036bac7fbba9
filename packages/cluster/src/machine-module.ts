/**
 * The module of the state machine that a cluster runs. Worker threads import it.
 */
import { importMachine, type MachineModule } from "@synod/actors/internal";
import { ConfigurationError } from "@synod/calls/internal";
import { errorCode, isThere } from "@synod/storage/internal";
import * as Effect from "effect/Effect";
import { resolve } from "node:path";
import { isUrl, pathOf } from "./module-url.ts";

export { keyValueModule } from "@synod/actors/internal";

/** The name and version of a state machine. */
export interface MachineIdentity {
  /** Identifies the format of commands and state. A data folder belongs to one name. */
  readonly name: string;
  /** The version of the machine's commands, if it has one. */
  readonly version: string | undefined;
  /**
   * The name with the version of its commands' behaviour, if it has one. Nodes that run together must have the same.
   */
  readonly behaviour: string;
}

/** Returns the name of the machine, and thereby checks that the module can create it. */
export const loadMachineName = (module: MachineModule): Effect.Effect<string, ConfigurationError> =>
  Effect.map(loadMachineIdentity(module), ({ name }) => name);

/** Creates a machine to read its name and version. */
export const loadMachineIdentity = Effect.fnUntraced(function* (
  machineModule: MachineModule,
): Effect.fn.Return<MachineIdentity, ConfigurationError> {
  const { url, factory } = machineModule;
  const where = pathOf(url) ?? url;
  const module = yield* Effect.tryPromise({
    try: () => importMachine(machineModule),
    catch: (cause) => refusal(whyNotImported(url, cause), cause),
  });
  const make = module[factory];
  if (typeof make !== "function") {
    const exported = Object.keys(module).toSorted().join(", ") || "nothing";
    const what =
      make === undefined
        ? `does not export ${factory}; it exports ${exported}`
        : `exports ${factory} as ${kindOf(make)}`;
    return yield* refusal(
      `${where} ${what}: expected a function that makes the state machine, () => jsonMachine({ ... })`,
    );
  }
  const machine: unknown = yield* Effect.try({
    try: () => make(),
    catch: (cause) => refusal(`${factory} of ${where} threw: ${String(cause)}`, cause),
  });
  const parts = Object(machine);
  const missing = ["apply", "query", "snapshot", "restore"].filter((method) => typeof parts[method] !== "function");
  if (typeof parts.name !== "string") missing.unshift("name");
  if (missing.length > 0) {
    return yield* refusal(
      `${factory} of ${where} made ${kindOf(machine)} without ${missing.join(", ")}: expected a state machine with a name`,
    );
  }
  // TypeScript accepts this, but the replica would apply later commands before the state is restored.
  if (Object.prototype.toString.call(parts.restore) === "[object AsyncFunction]") {
    return yield* refusal(`${factory} of ${where} made a machine whose restore is asynchronous: make it synchronous`);
  }
  const { name } = parts;
  const version = parts.version === undefined ? undefined : String(parts.version);
  return { name, version, behaviour: version === undefined ? name : `${name} version ${version}` };
});

function whyNotImported(url: string, cause: unknown): string {
  const path = pathOf(url);
  if (path !== undefined && isFileMissing(path)) {
    return (
      `there is no file ${path}; a path is relative to the working directory, ${process.cwd()}: ` +
      // Written in two parts, because bundlers would replace the whole word.
      `for a file beside your own module, write new URL("./machine.ts", ${"import.meta"}.url)`
    );
  }
  const isMissing = cause instanceof Error && "code" in cause && cause.code === "ERR_MODULE_NOT_FOUND";
  if (isMissing && !isUrl(url)) return `there is neither a file ${resolve(url)} nor a package ${url}`;
  return `${path ?? url} cannot be imported: ${String(cause)}`;
}

function isFileMissing(path: string): boolean {
  try {
    return !isThere(path);
  } catch (failure) {
    // The import has failed for the same reason, and says it.
    if (errorCode(failure) === undefined) throw failure;
    return false;
  }
}

function kindOf(value: unknown): string {
  if (value instanceof Promise) return "a promise";
  return value === null || value === undefined
    ? String(value)
    : typeof value === "object"
      ? "an object"
      : `a ${typeof value}`;
}

function refusal(message: string, cause?: unknown): ConfigurationError {
  return new ConfigurationError({ message: `machine: ${message}`, cause });
}
