/** Starts the thread that renews the leases of this instance while its event loop is blocked. */
import { queues } from "@synod/jobs/internal";
import { prepareScript, startWorker } from "@synod/transports/internal/threads";
import { performance } from "node:perf_hooks";
import { isDeepStrictEqual } from "node:util";
import type { Worker } from "node:worker_threads";
import { instance } from "../machines/job-clients.ts";
import type { NetworkSettings } from "./network.ts";
import { LoopBeat } from "./loop-beat.ts";

export interface StandInSettings {
  readonly instance: number;
  /** The thread needs only the name and version of the machine, and so does not load its code. */
  readonly machine: { readonly name: string; readonly version: number };
  readonly beat: Int32Array;
  /** Later ones come as messages. */
  readonly network: NetworkSettings;
}

const script = { name: "stand-in-thread", beside: import.meta.url };
/** A thread that has failed is started again after this time. */
const restartMs = 30_000;

export class StandIn {
  readonly #network: () => NetworkSettings;
  readonly #beat = new LoopBeat(() => this.#update());
  #thread: { readonly worker: Worker; network: NetworkSettings } | undefined;
  #mayStartAtMs = 0;
  #hasWarned = false;

  /** @param network gives the present addresses and keys */
  constructor(network: () => NetworkSettings) {
    this.#network = network;
  }

  /** Reads the script now, because a deploy may replace it before the first job arrives. */
  prepare(): void {
    try {
      prepareScript(script);
    } catch {
      // The start tries this again, and warns. An instance without workers needs no thread.
    }
  }

  /** Keeps the leases alive until the returned function is called. */
  readonly keepAlive = (): (() => void) => this.#beat.hold();

  close(): void {
    this.#mayStartAtMs = Infinity;
    void this.#thread?.worker.terminate();
    this.#thread = undefined;
  }

  /** The thread cannot ask for the settings when it needs them, because the event loop is blocked then. */
  #update(): void {
    const thread = this.#thread;
    try {
      if (thread === undefined) return this.#start();
      const network = this.#network();
      if (!isDeepStrictEqual(network, thread.network)) thread.worker.postMessage((thread.network = network));
    } catch (failure) {
      this.#warn(failure);
    }
  }

  #start(): void {
    if (performance.now() < this.#mayStartAtMs) return;
    this.#mayStartAtMs = performance.now() + restartMs;
    const network = this.#network();
    const machine = { name: queues.name, version: queues.version };
    const workerData: StandInSettings = { instance, machine, beat: this.#beat.memory, network };
    const worker = startWorker(script, { name: "stand-in", workerData });
    worker.on("message", this.#warn).on("error", this.#warn);
    worker.on("exit", () => (this.#thread = undefined));
    // A listener for messages would undo this, so it comes last.
    worker.unref();
    this.#thread = { worker, network };
  }

  readonly #warn = (failure: unknown): void => {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    const what = "jobs and steps that block the event loop may run again, because their leases cannot be renewed";
    process.emitWarning(`${what}: ${String(failure)}`, "SynodWarning");
  };
}
