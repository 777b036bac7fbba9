/**
 * Roles of a node in their worker thread, as an Effect resource. They start when acquired, and close their storage when
 * the scope closes. A thread starts with its first node, and ends with its last.
 */
import type { NodeRole } from "@synod/protocol";
import Comlink, { type Remote } from "comlink";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import type { MessagePort } from "node:worker_threads";
import type { Endpoint } from "@synod/transports";
import type { PathEnd } from "@synod/transports/message-port";
import type { TlsKeys } from "@synod/transports/network";
import type {
  RoleRecovery,
  TailReport,
  ThreadReport,
  WorkerControl,
  WorkerMessage,
  WorkerSettings,
} from "./control.ts";
import { ActorError } from "./errors.ts";
import { messageOf, WorkerHandle } from "./worker-handle.ts";

export interface ActorThread {
  /** The same object for all nodes that share a thread. */
  readonly worker: object;
  readonly recoveries: readonly RoleRecovery[];
  /** See `WorkerControl.retry`. */
  readonly retry: (roles: readonly NodeRole[]) => Effect.Effect<boolean, ActorError>;
  readonly connect: (endpoint: Endpoint, path: PathEnd) => Effect.Effect<void, ActorError>;
  readonly disconnect: (endpoint: Endpoint) => Effect.Effect<void, ActorError>;
  readonly report: Effect.Effect<readonly ThreadReport[], ActorError>;
  /** Makes each learner write a snapshot of everything applied so far. */
  readonly snapshot: Effect.Effect<void, ActorError>;
  readonly tail: (...asked: Parameters<WorkerControl["tail"]>) => Effect.Effect<TailReport, ActorError>;
  /** Sends the answer to a question of a client. */
  readonly answer: (client: Endpoint, text: string | undefined) => Effect.Effect<void, ActorError>;
  /** Makes another member the leader, if this node on a network leads. */
  readonly handOver: Effect.Effect<void, ActorError>;
  /** Reports the present addresses of other nodes. */
  readonly locate: (addresses: Readonly<Record<number, string>>) => Effect.Effect<void, ActorError>;
  /** See `WorkerControl.accept`. */
  readonly accept: (port: MessagePort, service?: string) => Effect.Effect<void, ActorError>;
  /** Renews the keys for the network. */
  readonly renew: (tls: TlsKeys) => Effect.Effect<void, ActorError>;
  /**
   * Ends the thread immediately, at any instruction, as a crash would. If other nodes share the thread, only these roles
   * stop, when the thread has finished its present work.
   */
  readonly kill: Effect.Effect<void>;
  /** Completes when the roles or their thread have ended, with the reason. */
  readonly ended: Effect.Effect<string>;
}

export function showActor({ node, roles }: { readonly node: number; readonly roles: readonly NodeRole[] }): string {
  return `node ${node} ${roles.join(" + ")}`;
}

/** The running threads of a cluster, by their endpoints. */
export type Threads = Map<Endpoint, WorkerHandle>;

export const spawnThread = Effect.fnUntraced(function* (
  plan: Omit<WorkerSettings, "bell">,
  threads: Threads,
  onMessage: (message: WorkerMessage) => void,
): Effect.fn.Return<ActorThread, ActorError, Scope.Scope> {
  const actor = showActor(plan);
  const { thread, leave, ended } = yield* Effect.acquireRelease(
    Effect.try({
      try: () => {
        const found = threadFor(plan, threads);
        return { thread: found, ...found.join(plan.node, onMessage) };
      },
      catch: (cause) => new ActorError({ actor, message: `${actor} did not start: ${String(cause)}`, cause }),
    }),
    (joined) => joined.leave("stop"),
  );
  const whenEnded = Effect.flatMap(
    thread.ended,
    (why) => new ActorError({ actor, message: `${actor} has ended: ${why}` }),
  );
  // A thread that has ended never answers, so a call also fails when the thread ends.
  const ask = <Answer>(question: (control: Remote<WorkerControl>) => Promise<Answer>) =>
    Effect.raceFirst(
      Effect.tryPromise({
        try: () => question(thread.control),
        catch: (cause) => actorError(actor, cause),
      }),
      whenEnded,
    );
  const ports = plan.signing?.place === "pool" ? [...plan.signing.path.ports] : [];
  const recoveries = yield* ask((remote) =>
    remote.start(Comlink.transfer({ ...plan, bell: thread.bell.memory }, ports)),
  );
  return {
    worker: thread,
    recoveries,
    retry: (roles) => ask((remote) => remote.retry(plan.node, roles)),
    connect: (endpoint, path) => ask((remote) => remote.connect(endpoint, Comlink.transfer(path, [path.port]))),
    disconnect: (endpoint) => ask((remote) => remote.disconnect(endpoint)),
    report: ask((remote) => remote.report()),
    snapshot: ask((remote) => remote.snapshot()),
    tail: (...asked) => ask((remote) => remote.tail(...asked)),
    answer: (client, text) => ask((remote) => remote.answer(client, text)),
    accept: (port, service) => ask((remote) => remote.accept(Comlink.transfer(port, [port]), service)),
    renew: (tls) => ask((remote) => remote.renew(tls)),
    handOver: ask((remote) => remote.handOver()),
    locate: (addresses) => ask((remote) => remote.locate(addresses)),
    kill: leave("kill"),
    ended,
  };
});

export function actorError(actor: string, cause: unknown): ActorError {
  return new ActorError({ actor, message: `${actor}: ${messageOf(cause)}`, cause });
}

/** The thread at the endpoint of a plan. It is started if it does not run. */
function threadFor(plan: Omit<WorkerSettings, "bell">, threads: Threads): WorkerHandle {
  const { endpoint, node, placement, protocol, network, signing, quota } = plan;
  for (const [each, { takesNodes }] of threads) if (!takesNodes) threads.delete(each);
  const name = placement === "cluster" ? "all nodes" : showActor(plan);
  const settings = { node, placement, protocol, network, quota, signs: signing !== undefined };
  const thread = threads.get(endpoint) ?? new WorkerHandle(name, settings);
  threads.set(endpoint, thread);
  return thread;
}
