/** A worker thread, seen from the supervisor: starts it, calls it over comlink, and passes on its messages. */
import Comlink, { type Remote } from "comlink";
import nodeEndpoint from "comlink/dist/esm/node-adapter.mjs";
import * as Deferred from "effect/Deferred";
import * as Effect from "effect/Effect";
import type { Worker } from "node:worker_threads";
import { Bell } from "@synod/transports/internal/bell";
import { startWorker, type Script } from "@synod/transports/internal/threads";
import type { NodeMessage, ThreadSettings, WorkerControl, WorkerMessage } from "./control.ts";
import { ThreadEnded } from "./errors.ts";
import { shareHeapFlag } from "./executor/limits.ts";
import { pause } from "./real-time.ts";
import { keepCausesInCalls } from "./thrown-errors.ts";

/** How long a thread may take to close the storage of a node before it is killed. */
const stopTimeoutMs = 2000;

const workerScript: Script = { name: "worker", beside: import.meta.url };

/** A thread of a node that runs alone in its process. */
export interface SeparateThread {
  readonly script: Script;
  /** What the script needs beside the `ThreadSettings`. */
  readonly settings: () => object;
  /** The functions that the thread may call. */
  readonly calls: object;
  /** What an operator must do when the node has lost its promises. */
  readonly remedy: string;
  /** Called after each start of the thread. */
  readonly started: () => void;
}

/** A node that has roles in a thread. */
export interface NodeInThread {
  /**
   * Stops its roles, unless they have stopped. The thread ends with its last node.
   *
   * @param how "kill" gives the last node no time to close its storage
   */
  readonly leave: (how: "kill" | "stop") => Effect.Effect<void>;
  /** Completes when the node has left or the thread has ended, with the reason. */
  readonly ended: Effect.Effect<ThreadEnded>;
}

interface Joined {
  readonly onMessage: (message: WorkerMessage) => void;
  readonly ended: Deferred.Deferred<ThreadEnded>;
  isLeaving: boolean;
}

export class WorkerHandle {
  readonly bell = new Bell();
  readonly control: Remote<WorkerControl>;
  readonly #nodes = new Map<number, Joined>();
  readonly #worker: Worker;
  readonly #ended = Deferred.makeUnsafe<ThreadEnded>();
  /** Completes when the thread has ended, with the reason. */
  readonly ended = Deferred.await(this.#ended);
  #reason: ThreadEnded | undefined;
  #takesNodes = true;

  /** @throws Error when the thread cannot be started */
  constructor(name: string, settings: Omit<ThreadSettings, "bell">, separate: SeparateThread | undefined) {
    keepCausesInCalls();
    shareHeapFlag();
    const workerData: ThreadSettings = { ...settings, ...separate?.settings(), bell: this.bell.memory };
    const worker = startWorker(separate?.script ?? workerScript, { name, workerData });
    if (separate !== undefined) Comlink.expose(separate.calls, nodeEndpoint(worker));
    worker.on("message", (message: unknown) => {
      if (isOurs(message)) this.#nodes.get(message.node)?.onMessage(message.message);
    });
    worker.on("error", (cause: unknown) => {
      this.#reason = new ThreadEnded(messageOf(cause), { cause });
    });
    worker.on("exit", () => {
      this.#takesNodes = false;
      const reason = Effect.succeed(this.#reason ?? new ThreadEnded("the thread was stopped"));
      for (const { ended } of [{ ended: this.#ended }, ...this.#nodes.values()]) Deferred.doneUnsafe(ended, reason);
    });
    this.#worker = worker;
    this.control = Comlink.wrap<WorkerControl>(endpointOf(worker, this.bell));
  }

  /** False once the thread has ended, or is about to end. */
  get takesNodes(): boolean {
    return this.#takesNodes;
  }

  /** A node will run roles in the thread. */
  join(node: number, onMessage: (message: WorkerMessage) => void): NodeInThread {
    const joined: Joined = { onMessage, ended: Deferred.makeUnsafe(), isLeaving: false };
    this.#nodes.set(node, joined);
    const leave = (how: "kill" | "stop"): Effect.Effect<void> =>
      Effect.suspend(() => {
        if (joined.isLeaving) return Effect.void;
        joined.isLeaving = true;
        // The node is forgotten only afterwards, because its last messages may still arrive.
        return Effect.map(this.#stop(node, how), () => {
          this.#nodes.delete(node);
          Deferred.doneUnsafe(joined.ended, Effect.succeed(new ThreadEnded("its roles were stopped")));
        });
      });
    return { leave, ended: Deferred.await(joined.ended) };
  }

  #stop(node: number, how: "kill" | "stop"): Effect.Effect<void> {
    if ([...this.#nodes.values()].some(({ isLeaving }) => !isLeaving)) {
      // The node must never run twice. So if it does not stop, the thread ends, and the other nodes start again.
      return this.#answersInTime(() => this.control.stop(node)).pipe(
        Effect.flatMap((hasStopped) =>
          hasStopped ? Effect.void : this.#terminate(new ThreadEnded(`node ${node} did not stop in time`)),
        ),
      );
    }
    this.#takesNodes = false;
    const closed = how === "kill" ? Effect.void : this.#answersInTime(() => this.control.close());
    return Effect.andThen(closed, this.#terminate());
  }

  #answersInTime(call: () => Promise<void>): Effect.Effect<boolean> {
    const givenUp = Effect.as(Effect.raceFirst(this.ended, pause(stopTimeoutMs)), false);
    return Effect.raceFirst(Effect.isSuccess(Effect.tryPromise(call)), givenUp);
  }

  #terminate(reason?: ThreadEnded): Effect.Effect<void> {
    return Effect.promise(async () => {
      this.#takesNodes = false;
      this.#reason ??= reason;
      await this.#worker.terminate();
    });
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
