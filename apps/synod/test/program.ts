/**
 * Runs the real program in a process of its own, with pipes for its input and output.
 */
import { spawn, type ChildProcessByStdio } from "node:child_process";
import { once } from "node:events";
import { globSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Readable, Writable } from "node:stream";
import { fileURLToPath } from "node:url";
import { onTestFinished } from "vitest";

const placeOf = (path: string): string => fileURLToPath(new URL(`../../../${path}`, import.meta.url));
const timeOf = (path: string): number => statSync(placeOf(path), { throwIfNoEntry: false })?.mtimeMs ?? 0;
const condition = "--conditions=@synod/source";
const fromSources = [condition, "--no-wasm-code-gc", placeOf("apps/synod/src/main.ts")];

/**
 * Uses the installed program, which starts in half of the time, or the sources if one of them is newer. `npm ci` and
 * `npm run assemble` build the installed program.
 */
const latest = globSync("{apps,packages}/*/src/**", { cwd: placeOf("") }).some(
  (path) => timeOf(path) > timeOf("dist/command/dist/main.js"),
)
  ? fromSources
  : [placeOf("apps/synod/bin/synod.js")];

/** Modules that a test loads into the program by `NODE_OPTIONS` may need the sources. */
export const program = (): readonly string[] =>
  process.env["NODE_OPTIONS"]?.includes(condition) ? fromSources : latest;

export interface Ended {
  /** The exit code, or the signal that ended it. */
  readonly code: number | NodeJS.Signals;
  readonly stdout: string;
  readonly stderr: string;
}

export class Program {
  readonly ended: Promise<Ended>;
  readonly #child: ChildProcessByStdio<Writable, Readable, Readable>;
  #stdout = "";
  #stderr = "";
  /** How much of stdout `line` has returned. */
  #read = 0;
  #running = true;
  #heard: () => void = () => undefined;

  /** Starts the program, which ends with the test. */
  constructor(...words: readonly string[]) {
    const child = spawn(process.execPath, [...this.command(), ...words], {
      stdio: ["pipe", "pipe", "pipe"],
    });
    this.#child = child;
    // If the program is killed, writing to its input fails.
    child.stdin.on("error", () => undefined);
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      this.#stdout += text;
      this.#heard();
    });
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      this.#stderr += text;
      this.#heard();
    });
    this.ended = once(child, "close").then(([code, signal]: unknown[]) => {
      this.#running = false;
      this.#heard();
      return { code: codeOf(code, signal), stdout: this.#stdout, stderr: this.#stderr };
    });
    onTestFinished(async () => {
      child.kill("SIGKILL");
      await this.ended;
    });
  }

  /** The arguments of Node before the words. */
  protected command(): readonly string[] {
    return program();
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  send(text: string | Uint8Array): void {
    this.#child.stdin.write(text);
  }

  /** Ends its input. */
  end(text = ""): Promise<Ended> {
    this.#child.stdin.end(text);
    return this.ended;
  }

  /** Sends a command, and waits for its reply. */
  ask(command: string): Promise<string> {
    this.send(`${command}\n`);
    return this.line();
  }

  async line(): Promise<string> {
    await this.#until(() => this.#stdout.includes("\n", this.#read));
    const end = this.#stdout.indexOf("\n", this.#read);
    const line = this.#stdout.slice(this.#read, end);
    this.#read = end + 1;
    return line;
  }

  /** The lines that `line` has not returned yet. */
  rest(): readonly string[] {
    return linesOf(this.#stdout.slice(this.#read));
  }

  /** Waits until there are this many lines. */
  async answered(count: number): Promise<void> {
    await this.#until(() => this.rest().length >= count);
  }

  /** Waits for a text on stdout. Returns the pattern's first group. */
  async printed(pattern: RegExp): Promise<string | undefined> {
    await this.#until(() => pattern.test(this.#stdout));
    return pattern.exec(this.#stdout)?.[1];
  }

  /** Waits for a notice on stderr. */
  async noticed(pattern: RegExp): Promise<void> {
    await this.#until(() => pattern.test(this.#stderr));
  }

  signal(signal: NodeJS.Signals): Promise<Ended> {
    this.#child.kill(signal);
    return this.ended;
  }

  /** Closes stdout, as `head` does after its last line. */
  closeOutput(): void {
    this.#child.stdout.destroy();
  }

  async #until(holds: () => boolean): Promise<void> {
    while (!holds()) {
      if (!this.#running) throw new Error(`it has ended\nstdout: ${this.#stdout}\nstderr: ${this.#stderr}`);
      await new Promise<void>((resolve) => {
        this.#heard = resolve;
      });
    }
  }
}

/** A user's program that imports `synod`. The first word is its file. */
export class Script extends Program {
  protected override command(): readonly string[] {
    return program().slice(0, -1);
  }
}

/** Runs the program with this input to its end. */
export function run(words: readonly string[], input = ""): Promise<Ended> {
  return new Program(...words).end(input);
}

/** The arguments of `up` with one thread per node, which starts in a third of the time. */
export function upIn(data: string): readonly string[] {
  return ["up", "--data", data, "--placement", "node"];
}

export function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "synod-test-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** The complete lines of a text. */
export function linesOf(text: string): readonly string[] {
  return text.split("\n").slice(0, -1);
}

function codeOf(code: unknown, signal: unknown): number | NodeJS.Signals {
  if (typeof code === "number") return code;
  if (signal === "SIGKILL" || signal === "SIGTERM" || signal === "SIGINT") return signal;
  throw new Error(`ended by ${String(code)} ${String(signal)}`);
}
