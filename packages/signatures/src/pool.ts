/**
 * The pool of threads that sign and verify for all nodes of a process. Each signing role gets ports directly to these
 * threads: a thread for each role would be too many, and a detour through the main thread would take too long.
 */
import { createRequire } from "node:module";
import { availableParallelism } from "node:os";
import { MessageChannel, type MessagePort } from "node:worker_threads";
import type { Piscina } from "piscina";
import { Ed25519 } from "./ed25519.ts";
import type { SigningKeys } from "./keys.ts";

/** The ports between one role and the pool. They can be posted to the role's thread, in the transfer list. */
export interface PoolPath {
  /** One port to each thread of the pool. */
  readonly ports: readonly MessagePort[];
}

/** Tells a thread of the pool to serve a port, with these keys. */
export interface Introduction {
  readonly port: MessagePort;
  readonly keys: SigningKeys;
}

export class SignaturePool {
  #piscina: Piscina | undefined;
  /** A port to each thread, for introducing roles to it; undefined for a thread that has ended. */
  readonly #introducers: (MessagePort | undefined)[];
  /** The first thread of the next path. Small batches go to this thread. */
  #first = 0;
  #closing: Promise<void> | undefined;

  /** @param threads by default, one less than there are processors */
  constructor(threads: number = Math.max(1, availableParallelism() - 1)) {
    this.#introducers = Array.from({ length: threads }, () => undefined);
    this.#piscina = this.#open();
  }

  /**
   * Connects the owner of these keys to the pool.
   *
   * @throws Error for an invalid key
   */
  connect(keys: SigningKeys): PoolPath {
    // Invalid keys are reported here, not in a thread.
    new Ed25519(keys);
    const ports = this.#introducers.map((_, thread) => {
      const { port1, port2 } = new MessageChannel();
      const introduction: Introduction = { port: port2, keys };
      this.#introducer(thread).postMessage(introduction, [port2]);
      return port1;
    });
    this.#first += 1;
    const first = this.#first % ports.length;
    return { ports: [...ports.slice(first), ...ports.slice(0, first)] };
  }

  /** Ends the threads. Pending batches get no answer. */
  close(): Promise<void> {
    if (this.#closing === undefined) {
      for (const introducer of this.#introducers) introducer?.close();
      this.#closing = this.#piscina?.destroy() ?? Promise.resolve();
    }
    return this.#closing;
  }

  /**
   * Returns the port for introducing roles to a thread. If the thread has ended, starts it again. When it ended, the
   * ports of all roles that it served were closed.
   */
  #introducer(thread: number): MessagePort {
    const known = this.#introducers[thread];
    if (known !== undefined) return known;
    const { port1, port2 } = new MessageChannel();
    this.#introducers[thread] = port1;
    const forget = (): void => {
      // The task may never have reached a thread.
      port2.close();
      if (this.#closing === undefined) this.#introducers[thread] = undefined;
    };
    // If the thread ends, the roles that it served notice that by their ports.
    (this.#piscina ??= this.#open()).run(port2, { name: "serve", transferList: [port2] }).then(forget, forget);
    return port1;
  }

  #open(): Piscina {
    const threads = this.#introducers.length;
    const extension = import.meta.url.endsWith(".ts") ? "ts" : "js";
    // Most clusters sign nothing, so this package is loaded only here.
    const piscina: typeof import("piscina") = createRequire(import.meta.url)("piscina");
    const pool = new piscina.Piscina({
      filename: new URL(`./pool-thread.${extension}`, import.meta.url).href,
      minThreads: threads,
      maxThreads: threads,
      // With this setting, a waiting thread sleeps and can be ended.
      atomics: "disabled",
      recordTiming: false,
    });
    // If a thread does not start, piscina would keep its task waiting. So all tasks end, and the next one gets a new pool.
    pool.on("error", () => {
      if (this.#piscina !== pool || this.#closing !== undefined) return;
      this.#piscina = undefined;
      void pool.destroy();
    });
    return pool;
  }
}
