/**
 * Roles of a node in their worker thread, as an Effect resource. They start when acquired, and close their storage when
 * the scope closes. A thread starts with its first node, and ends with its last.
 */
import type { NodeRole } from "@synod/protocol";
import Comlink, { type Remote } from "comlink";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import type { Endpoint } from "@synod/transports";
import type { PathEnd } from "@synod/transports/message-port";
import type { RoleRecovery, ThreadReport, WorkerControl, WorkerMessage, WorkerSettings } from "./control.ts";
import { ActorError, type ThreadEnded } from "./errors.ts";
import { messageOf, WorkerHandle, type SeparateThread } from "./worker-handle.ts";

export interface ActorThread {
  /** The same object for all nodes that share a thread. */
  readonly worker: object;
  readonly recoveries: readonly RoleRecovery[];
  /** Calls the thread, whose script has these functions. Fails also if it ends meanwhile. */
  readonly ask: <Control, Answer>(
    question: (control: Remote<Control>) => Promise<Answer>,
  ) => Effect.Effect<Answer, ActorError>;
  readonly connect: (endpoint: Endpoint, path: PathEnd) => Effect.Effect<void, ActorError>;
  readonly disconnect: (endpoint: Endpoint) => Effect.Effect<void, ActorError>;
  readonly report: Effect.Effect<readonly ThreadReport[], ActorError>;
  /** Makes each learner write a snapshot of everything applied so far. */
  readonly snapshot: (withRows: boolean) => Effect.Effect<void, ActorError>;
  /**
   * Ends the thread immediately, at any instruction, as a crash would. If other nodes share the thread, only these roles
   * stop, when the thread has finished its present work.
   */
  readonly kill: Effect.Effect<void>;
  /** Completes when the roles or their thread have ended, with the reason. */
  readonly ended: Effect.Effect<ThreadEnded>;
}

export function showActor({ node, roles }: { readonly node: number; readonly roles: readonly NodeRole[] }): string {
  return `node ${node} ${roles.join(" + ")}`;
}

/** The running threads of a cluster, by their endpoints. */
export type Threads = Map<Endpoint, WorkerHandle>;

export const spawnThread = Effect.fnUntraced(function* (
  plan: Omit<WorkerSettings, "bell">,
  threads: Threads,
  separate: SeparateThread | undefined,
  onMessage: (message: WorkerMessage) => void,
): Effect.fn.Return<ActorThread, ActorError, Scope.Scope> {
  const actor = showActor(plan);
  const { thread, leave, ended } = yield* Effect.acquireRelease(
    Effect.try({
      try: () => {
        const found = threadFor(plan, threads, separate);
        return { thread: found, ...found.join(plan.node, onMessage) };
      },
      catch: (cause) => new ActorError({ actor, message: `${actor} did not start: ${String(cause)}`, cause }),
    }),
    (joined) => joined.leave("stop"),
  );
  const whenEnded = Effect.flatMap(
    thread.ended,
    (cause) => new ActorError({ actor, message: `${actor} has ended: ${cause.message}`, cause }),
  );
  // A thread that has ended never answers, so a call also fails when the thread ends.
  const ask = <Control, Answer>(question: (control: Remote<Control>) => Promise<Answer>) =>
    Effect.raceFirst(
      Effect.tryPromise({
        try: () => question(thread.control as unknown as Remote<Control>),
        catch: (cause) => actorError(actor, cause),
      }),
      whenEnded,
    );
  const control = <Answer>(question: (control: Remote<WorkerControl>) => Promise<Answer>) => ask(question);
  const ports = plan.signing?.place === "pool" ? [...plan.signing.path.ports] : [];
  const recoveries = yield* control((remote) =>
    remote.start(Comlink.transfer({ ...plan, bell: thread.bell.memory }, ports)),
  );
  return {
    worker: thread,
    recoveries,
    ask,
    connect: (endpoint, path) => control((remote) => remote.connect(endpoint, Comlink.transfer(path, [path.port]))),
    disconnect: (endpoint) => control((remote) => remote.disconnect(endpoint)),
    report: control((remote) => remote.report()),
    snapshot: (withRows) => control((remote) => remote.snapshot(withRows)),
    kill: leave("kill"),
    ended,
  };
});

export function actorError(actor: string, cause: unknown): ActorError {
  return new ActorError({ actor, message: `${actor}: ${messageOf(cause)}`, cause });
}

/** The thread at the endpoint of a plan. It is started if it does not run. */
function threadFor(plan: Omit<WorkerSettings, "bell">, threads: Threads, separate?: SeparateThread): WorkerHandle {
  const { endpoint, node, placement, clock, protocol, signing, quota } = plan;
  for (const [each, { takesNodes }] of threads) if (!takesNodes) threads.delete(each);
  const name = placement === "cluster" ? "all nodes" : showActor(plan);
  const settings = { node, placement, clock, protocol, quota, signs: signing !== undefined };
  const thread = threads.get(endpoint) ?? new WorkerHandle(name, settings, separate);
  threads.set(endpoint, thread);
  return thread;
}
