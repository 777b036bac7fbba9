/** A worker thread, seen from the supervisor: starts it, calls it over comlink, and passes on its messages. */
import Comlink, { type Remote } from "comlink";
import nodeEndpoint from "comlink/dist/esm/node-adapter.mjs";
import * as Deferred from "effect/Deferred";
import * as Effect from "effect/Effect";
import { Worker } from "node:worker_threads";
import { Bell } from "@synod/transports/bell";
import type { NodeMessage, ThreadSettings, WorkerControl, WorkerMessage } from "./control.ts";
import { pause } from "./real-time.ts";
import { workerScript } from "./worker-script.ts";

/** How long a thread may take to close the storage of a node. The last node is killed after that. */
const stopTimeoutMs = 2000;

/**
 * The memory for new objects. V8 would let it grow to 200 MB in a busy thread, although the objects of a turn are garbage when the
 * turn ends.
 */
const youngMegabytes = 12;

export class WorkerHandle {
  readonly bell = new Bell();
  readonly control: Remote<WorkerControl>;
  /** The nodes that have roles in the thread. */
  readonly #nodes = new Set<number>();
  /** A receiver stays when its node has left, because the last messages of the node may still arrive. */
  readonly #receivers = new Map<number, (message: WorkerMessage) => void>();
  readonly #worker: Worker;
  readonly #ended = Deferred.makeUnsafe<string>();
  /** Completes when the thread has ended, with the reason. */
  readonly ended = Deferred.await(this.#ended);
  #takesNodes = true;

  /** @throws Error when the thread cannot be started */
  constructor(name: string, settings: Omit<ThreadSettings, "bell">) {
    // Worker threads inherit Node's options, but refuse this one, which applies only to the main program.
    const isTyped = process.execArgv.some((option) => option.startsWith("--input-type"));
    const worker = new Worker(workerScript(), {
      workerData: { ...settings, bell: this.bell.memory } satisfies ThreadSettings,
      name,
      resourceLimits: { maxYoungGenerationSizeMb: youngMegabytes },
      ...(isTyped ? { execArgv: [] } : {}),
    });
    let reason = "the thread was stopped";
    worker.on("message", (message: unknown) => {
      if (isOurs(message)) this.#receivers.get(message.node)?.(message.message);
    });
    worker.on("error", (error: unknown) => {
      reason = messageOf(error);
    });
    worker.on("exit", () => {
      this.#takesNodes = false;
      Deferred.doneUnsafe(this.#ended, Effect.succeed(reason));
    });
    this.#worker = worker;
    this.control = Comlink.wrap<WorkerControl>(endpointOf(worker, this.bell));
  }

  /** False once the thread has ended, or is about to end. */
  get takesNodes(): boolean {
    return this.#takesNodes;
  }

  /** A node will run roles in the thread. */
  join(node: number, onMessage: (message: WorkerMessage) => void): void {
    this.#nodes.add(node);
    this.#receivers.set(node, onMessage);
  }

  /**
   * Stops the roles of a node, unless they have stopped. The thread ends with its last node.
   *
   * @param how "kill" gives the last node no time to close its storage
   */
  leave(node: number, how: "kill" | "stop"): Effect.Effect<void> {
    return Effect.suspend(() => {
      if (!this.#nodes.delete(node)) return Effect.void;
      if (this.#nodes.size > 0) return this.#inTime(() => this.control.stop(node));
      this.#takesNodes = false;
      const terminate = Effect.promise(() => this.#worker.terminate());
      return how === "kill"
        ? terminate
        : Effect.andThen(
            this.#inTime(() => this.control.close()),
            terminate,
          );
    });
  }

  /** Waits for a call until it has an answer, the thread has ended, or the time is over. */
  #inTime(call: () => Promise<void>): Effect.Effect<unknown> {
    return Effect.raceAllFirst([Effect.ignore(Effect.tryPromise(call)), this.ended, pause(stopTimeoutMs)]);
  }
}

/** A message to the thread also rings its bell, because it may sleep outside its event loop. */
function endpointOf(worker: Worker, bell: Bell): Comlink.Endpoint {
  const endpoint = nodeEndpoint(worker);
  return {
    ...endpoint,
    postMessage(...said: Parameters<Comlink.Endpoint["postMessage"]>) {
      endpoint.postMessage(...said);
      bell.callToLoop();
    },
  };
}

/** Messages of comlink use the same port. They have no `node`. */
function isOurs(message: unknown): message is NodeMessage {
  return typeof message === "object" && message !== null && "node" in message;
}

export function messageOf(cause: unknown): string {
  return cause instanceof Error ? cause.message : String(cause);
}
