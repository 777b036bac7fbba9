/** The roles in one worker thread, with their host and their pulse. The supervisor controls them over comlink. */
import { Host, type HostOptions } from "@synod/driver";
import { addressOf, type AnyMessage, type NodeRole, type RoleStatus } from "@synod/protocol";
import type { StorageError } from "@synod/storage";
import { newCodec } from "@synod/wire";
import { performance } from "node:perf_hooks";
import { getHeapStatistics } from "node:v8";
import { resourceLimits, threadId } from "node:worker_threads";
import type { Actor } from "./actor.ts";
import type { RoleRecovery, ThreadReport, WorkerMessage, WorkerSettings } from "./control.ts";
import { freshSnapshot } from "./fresh-snapshot.ts";
import { collectWhenQuiet } from "./garbage.ts";
import { NodeActors, type ThreadParts } from "./node-actors.ts";
import { Pulse, type Waiting } from "./pulse.ts";

export interface RunningRolesOptions extends Omit<ThreadParts, "host" | "pulse" | "codec"> {
  /** How frames leave the thread, and how they arrive. */
  readonly paths: Omit<HostOptions<AnyMessage>, "codec" | "group" | "later">;
  /** Present if the thread may wait outside its event loop. */
  readonly waiting?: Waiting | undefined;
  readonly notify: (node: number, message: WorkerMessage) => void;
}

export class RunningRoles {
  readonly host: Host<AnyMessage>;
  /** Time passes for the roles once this has started. */
  readonly pulse: Pulse;
  readonly #parts: ThreadParts;
  readonly #notify: RunningRolesOptions["notify"];
  /** There is only one, unless all nodes of the cluster share the thread. */
  readonly #nodes = new Map<number, NodeActors>();
  #utilization = performance.eventLoopUtilization();
  #restedMs = 0;

  constructor({ paths, waiting, notify, ...parts }: RunningRolesOptions) {
    const codec = newCodec<AnyMessage>(parts.protocol.layout);
    const pulse: Pulse = new Pulse({
      tick: (ticks) => host.tick(ticks),
      pass: (ticks) => host.pass(ticks),
      quietTicks: () => host.quietTicks,
      isAwaiting: () => host.isAwaiting,
      waiting,
    });
    const host = new Host({ ...paths, codec, group: 0, lends: true, later: pulse.soon, isOverdue: pulse.isOverdue });
    this.host = host;
    this.pulse = pulse;
    this.#parts = { ...parts, host, pulse, codec };
    this.#notify = notify;
    collectWhenQuiet();
  }

  get protocol(): ThreadParts["protocol"] {
    return this.#parts.protocol;
  }

  /** Opens the storage of a node, and restores its roles. Rejects with a StorageError if that fails for all of them. */
  start(settings: WorkerSettings): Promise<readonly RoleRecovery[]> {
    const node = new NodeActors(settings, this.#parts, (message) => this.#notify(settings.node, message));
    this.#nodes.set(settings.node, node);
    return node.start();
  }

  async retry(node: number, roles: readonly NodeRole[]): Promise<boolean> {
    return (await this.#nodes.get(node)?.retry(roles)) ?? false;
  }

  /** Stops these roles for good. */
  exclude(failure: StorageError, roles: readonly NodeRole[]): void {
    for (const node of this.#nodes.values()) node.exclude(failure, (role) => roles.includes(role));
  }

  /** Empty if the role does not run. */
  statusOf(role: NodeRole): RoleStatus {
    return this.#running(role)[0]?.status() ?? {};
  }

  report(): readonly ThreadReport[] {
    const now = performance.eventLoopUtilization();
    const since = performance.eventLoopUtilization(now, this.#utilization);
    const { restedMs } = this.pulse;
    const busyMs = since.active - (restedMs - this.#restedMs);
    this.#utilization = now;
    this.#restedMs = restedMs;
    const memory = process.memoryUsage();
    // V8's limit includes the room for new objects, which cannot hold those that stay.
    const heapLimitBytes =
      getHeapStatistics().heap_size_limit - (resourceLimits.maxYoungGenerationSizeMb ?? 0) * 2 ** 20;
    return Array.from(this.#nodes, ([node, { actors, executor }]) => ({
      roles: actors.map((actor) => ({
        node,
        role: actor.role,
        thread: threadId,
        status: { address: addressOf(actor.role, node), ...actor.status() },
      })),
      utilization: Math.max(0, busyMs) / Math.max(1, since.active + since.idle),
      busySeconds: (now.active - restedMs) / 1000,
      sentMessages: this.host.counters.sentMessages,
      heapBytes: memory.heapUsed,
      bufferBytes: memory.arrayBuffers,
      heapLimitBytes,
      executor: executor?.report(),
      syncs: Object.fromEntries(actors.map(({ role, syncs }) => [role, syncs?.report()])),
      snapshotSyncs: actors.find(({ role }) => role === "learner")?.snapshotSyncs.report(),
    }));
  }

  async snapshot(withRows: boolean): Promise<void> {
    const learners = (): readonly Actor[] => this.#running("learner");
    await Promise.all(
      learners().map((learner) => freshSnapshot(learner, () => learners().includes(learner), withRows)),
    );
  }

  async stop(node: number): Promise<void> {
    const stopped = this.#nodes.get(node)?.stop();
    this.#nodes.delete(node);
    await stopped;
  }

  close(): void {
    this.pulse.stop();
    // Syncs in the background end with the thread.
    for (const node of this.#nodes.values()) void node.stop();
    this.#nodes.clear();
  }

  #running(role: NodeRole): readonly Actor[] {
    return [...this.#nodes.values()].flatMap(({ actors }) => actors.filter((actor) => actor.role === role));
  }
}
