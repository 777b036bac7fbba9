/** Runs server processes that end with the scope. Until then, they can be killed and started again. */
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { attempt, type ProgramError } from "@synod/cli/failure";

export class Server {
  readonly #command: string;
  readonly #words: readonly string[];
  #child: ChildProcess | undefined;

  constructor(command: string, words: readonly string[]) {
    this.#command = command;
    this.#words = words;
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /** Rejects when the program does not exist. */
  async start(): Promise<void> {
    const child = spawn(this.#command, this.#words, { stdio: "ignore" });
    this.#child = child;
    try {
      await once(child, "spawn");
    } catch (cause) {
      throw new Error(`${this.#command} does not start: ${String(cause)}`, { cause });
    }
  }

  /** Resolves when the process has ended. */
  async end(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    const child = this.#child;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const ended = once(child, "exit");
    child.kill(signal);
    await ended;
  }
}

/**
 * The processes of a cluster, and the address at which each serves clients of etcd, such as "https://127.0.0.1:2379".
 */
export interface Members {
  readonly servers: readonly Server[];
  readonly endpoints: readonly string[];
}

/** Starts a process that runs until the scope closes. */
export function startServer(
  command: string,
  words: readonly string[],
): Effect.Effect<Server, ProgramError, Scope.Scope> {
  const server = new Server(command, words);
  return Effect.acquireRelease(
    Effect.as(
      attempt(() => server.start()),
      server,
    ),
    () => Effect.promise(() => server.end("SIGTERM")),
  );
}
