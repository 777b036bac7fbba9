/** Runs a node as a separate process, which can be killed, paused and started again. */
import { spawn, type ChildProcess } from "node:child_process";
import { addAbortListener, once } from "node:events";
import { createInterface } from "node:readline";
import { note } from "./journal.ts";

export interface NodeProcessOptions {
  /** The program and its arguments. */
  readonly command: readonly string[];
  /** The file to which its output is appended. */
  readonly log: string;
  /** Called when the process has ended unexpectedly. */
  readonly onEnded: (how: string) => void;
}

const longestStartMs = 300_000;

export class NodeProcess {
  readonly #options: NodeProcessOptions;
  #child: ChildProcess | undefined;
  #exited: Promise<unknown> | undefined;

  constructor(options: NodeProcessOptions) {
    this.#options = options;
  }

  /**
   * Resolves when the node takes part, or has ended. Resolves immediately if the process already runs.
   *
   * @param stop ends the wait. Ctrl-C ends the other nodes, and a wiped peer cannot take part without them
   */
  async start(stop: AbortSignal = new AbortController().signal): Promise<void> {
    if (this.#child !== undefined || stop.aborted) return;
    const { command, log, onEnded } = this.#options;
    const [program = "", ...words] = command;
    const child = spawn(program, words, { stdio: ["ignore", "ignore", "pipe"] });
    const { promise: started, resolve } = Promise.withResolvers<void>();
    createInterface(child.stderr).on("line", (line) => {
      note(log, line);
      if (/ runs (node \d+ )?at /.test(line)) resolve();
    });
    this.#child = child;
    const ended = (how: string): void => {
      resolve();
      if (this.#child !== child) return;
      this.#child = undefined;
      onEnded(how);
    };
    child.once("error", ({ message }) => ended(`does not start: ${message}`));
    child.once("exit", (code, signal) => ended(`ended by itself with ${signal ?? `exit code ${code}`}`));
    const patience = setTimeout(() => {
      ended("does not take part five minutes after its start");
      child.kill("SIGKILL");
    }, longestStartMs);
    using _listener = addAbortListener(stop, () => resolve());
    await started;
    clearTimeout(patience);
  }

  /** Resolves when the process has ended, also if an earlier call has sent the signal. */
  async end(signal: "SIGKILL" | "SIGTERM"): Promise<void> {
    const child = this.#child;
    if (child === undefined) return void (await this.#exited);
    this.#child = undefined;
    this.#exited = once(child, "exit");
    child.kill(signal);
    // A paused process does not react to other signals.
    child.kill("SIGCONT");
    await this.#exited;
  }

  /** Pauses the process, as when a machine swaps or is moved to another host. */
  pause(): void {
    this.#child?.kill("SIGSTOP");
  }

  resume(): void {
    this.#child?.kill("SIGCONT");
  }
}
