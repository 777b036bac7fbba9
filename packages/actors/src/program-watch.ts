/** An executor runs a program that defines its own machines up to the last one. This watches it, and refuses one for which that is wrong. */
import { createHook } from "node:async_hooks";
import { findPackageJSON, registerHooks, stripTypeScriptTypes } from "node:module";
import { setImmediate } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { getCallSites } from "node:util";
import { ProgramRefused } from "./errors.ts";
import { unsetValueOf, type Place } from "./unset-values.ts";

/** The types of async resources that go on working by themselves. */
const lasting = new Map([
  ["Timeout", "a timer"],
  ["TCPWRAP", "a connection"],
  ["PIPEWRAP", "a connection"],
  ["TCPSERVERWRAP", "a server"],
  ["PIPESERVERWRAP", "a server"],
  ["UDPWRAP", "a socket"],
  ["PROCESSWRAP", "a process"],
  ["WORKER", "a thread"],
  ["FSEVENTWRAP", "a watcher of files"],
]);
const maxFrames = 200;

interface Started {
  readonly what: string;
  readonly resource: { hasRef?(): boolean | undefined };
  /** Whether the program itself has started it. Libraries tidy up with timers that keep no process alive. */
  readonly isDirect: boolean;
}

export class ProgramWatch {
  readonly #url: string;
  readonly #stacks: (readonly Place[])[] = [];
  readonly #started = new Map<number, Started>();
  #loaded: { readonly format: string; readonly text: string } | undefined;
  readonly #resources = createHook({
    init: (id, type, _, resource) => this.#starts(id, type, resource),
    destroy: (id) => void this.#started.delete(id),
  }).enable();
  readonly #modules = registerHooks({
    resolve: (specifier, context, next) => {
      const resolved = next(specifier, context);
      if (context.parentURL === this.#url && this.#isOwnFile(specifier, resolved.url))
        throw this.#refusal(`imports ${specifier}, which would run again in each executor`);
      return resolved;
    },
    load: (url, context, next) => {
      const loaded = next(url, context);
      if (url === this.#url) this.#loaded = { format: loaded.format ?? "commonjs", text: String(loaded.source) };
      return loaded;
    },
  });

  constructor(url: string) {
    this.#url = url;
  }

  /** Called during each `defineMachine`. */
  defined(): void {
    this.#stacks.push(getCallSites(maxFrames, { sourceMap: false }).filter((site) => this.#isProgram(site.scriptName)));
  }

  /** Rejects if the machines cannot run as they would in the program. */
  async check(): Promise<void> {
    // The end of a resource is reported in the next round of the event loop.
    await setImmediate();
    for (const { what, resource, isDirect } of this.#started.values()) {
      if (isDirect || resource.hasRef?.() !== false)
        throw this.#refusal(`starts ${what} above the last one, which would run again in each executor`);
    }
    if (this.#loaded === undefined) return;
    const { format, text } = this.#loaded;
    const code = format.endsWith("typescript") ? withoutTypes(text) : text;
    const name = unsetValueOf(code, format.startsWith("module"), this.#stacks);
    if (name !== undefined)
      throw this.#refusal(
        `sets ${name}, which they use, only after the last one, where the executor leaves the program`,
      );
  }

  close(): void {
    this.#resources.disable();
    this.#modules.deregister();
  }

  #starts(id: number, type: string, resource: object): void {
    const what = lasting.get(type);
    if (what === undefined) return;
    const scripts = getCallSites(maxFrames, { sourceMap: false }).map(({ scriptName }) => scriptName);
    const first = scripts.findIndex((script) => script.startsWith("node:"));
    const callers = scripts.slice(first, scripts.findIndex((script) => this.#isProgram(script)) + 1);
    // What a package starts while it is loaded, it would also start for a module with only the machines.
    if (callers.length === 0 || callers.some((script) => script.startsWith("node:internal/modules/"))) return;
    const isDirect = callers.slice(0, -1).every((script) => script.startsWith("node:"));
    this.#started.set(id, { what, resource, isDirect });
  }

  #isProgram(script: string): boolean {
    return script === this.#url || script === fileURLToPath(this.#url);
  }

  /** JSON runs nothing. */
  #isOwnFile(specifier: string, url: string): boolean {
    if (!url.startsWith("file:") || url.endsWith(".json") || !/^([.#/]|file:)/.test(specifier)) return false;
    return (
      findPackageJSON(url) === findPackageJSON(this.#url) || (/^\./.test(specifier) && !url.includes("/node_modules/"))
    );
  }

  #refusal(fault: string): ProgramRefused {
    const advice =
      "Move defineMachine and what the machines use into a module of its own, and import that. In a bundle, import it first, or leave it out of the bundle";
    return new ProgramRefused(`the program ${fileURLToPath(this.#url)} defines machines, and ${fault}. ${advice}`);
  }
}

/** Keeps all places. Node has just done the same to run the program, but only this call warns that it is experimental. */
function withoutTypes(text: string): string {
  const { emitWarning } = process;
  process.emitWarning = () => undefined;
  try {
    const isTransformed = process.features.typescript === "transform";
    return stripTypeScriptTypes(text, { mode: isTransformed ? "transform" : "strip" });
  } finally {
    process.emitWarning = emitWarning;
  }
}
