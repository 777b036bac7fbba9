/** The actors of one node in a worker thread: starts and stops them, and tells the supervisor about their events. */
import type { Need } from "@synod/machines/internal";
import { StoreWithMachines } from "@synod/node-state/internal";
import { tickMilliseconds, type NodeRole } from "@synod/protocol";
import type { StateMachine } from "@synod/replica/internal";
import { StorageError } from "@synod/storage";
import { DisplacedLog } from "@synod/storage/internal";
import type { KeyValueMachine } from "@synod/store/internal";
import assert from "node:assert";
import { performance } from "node:perf_hooks";
import { newActor, type Actor, type ActorContext } from "./actor.ts";
import type { MachineModule, RoleRecovery, WorkerMessage, WorkerSettings } from "./control.ts";
import { importEarlierCode, notImported } from "./earlier-code.ts";
import { ExecutorHandle } from "./executor/executor-handle.ts";
import { callLimits } from "./executor/limits.ts";
import { importMachine, keyValueModule } from "./machine-module.ts";
import { NodeClock } from "./node-clock.ts";
import { failureCodeOf } from "./passing-failures.ts";
import type { Pulse } from "./pulse.ts";
import type { OpenSignatures, Signing } from "./signing.ts";
import { reportRejectionsOf } from "./stray-rejections.ts";

/** The parts of a thread that all its nodes use. */
export type ThreadParts = Pick<
  ActorContext,
  "protocol" | "host" | "codec" | "applied" | "pushes" | "members" | "facts" | "starts"
> & {
  readonly pulse: Pick<Pulse, "later" | "after" | "expect">;
  /** Keeps the code of users out of a thread whose roles do not need it. */
  readonly lacksMachine?: boolean;
};

/** How often replicas compare a small state of a user's machine, whose code may have a mistake. */
const machineIntervalMs = 1000;
/** How often they compare a small store. Only faulty memory makes it differ, which is far less likely. */
const storeIntervalMs = 10_000;

export class NodeActors {
  readonly #settings: WorkerSettings;
  readonly #thread: ThreadParts;
  readonly #clock: NodeClock;
  readonly #notify: (message: WorkerMessage) => void;
  #actors: readonly Actor[] = [];
  /** The latest actor of each role, even if it has stopped. */
  readonly #latest = new Map<NodeRole, Actor>();
  #context: ActorContext | undefined;
  #isStopped = false;
  #earlierCode = notImported;
  #isImporting = false;
  /** The roles that must not take part, as other nodes have found out. */
  readonly #excluded = new Set<NodeRole>();
  #signatures: OpenSignatures | undefined;
  #executor: ExecutorHandle | undefined;
  /** The syncs that run in the background. */
  readonly #syncs = new Set<Promise<void>>();

  constructor(settings: WorkerSettings, thread: ThreadParts, notify: (message: WorkerMessage) => void) {
    this.#settings = settings;
    this.#thread = thread;
    this.#clock = new NodeClock(settings.clock);
    this.#notify = notify;
  }

  /** Only a node with a replica of the store has one. */
  get executor(): ExecutorHandle | undefined {
    return this.#executor;
  }

  /** The actors that have started, and were not stopped. */
  get actors(): readonly Actor[] {
    return this.#actors;
  }

  /** Starts the roles. If the storage of one fails, the others start anyway. @throws StorageError when all fail */
  async start(): Promise<readonly RoleRecovery[]> {
    const { roles, signing } = this.#settings;
    this.#signatures = signing && (await openSignatures(signing));
    const context = (this.#context = this.#contextWith(await this.#loadMachine()));
    if (this.#isStopped) throw new Error("it was stopped while it started");
    const outcomes = roles.map((role) => this.#startRole(role, context));
    const recoveries = outcomes.filter((outcome): outcome is RoleRecovery => !(outcome instanceof StorageError));
    const failed = outcomes.findLast((outcome) => outcome instanceof StorageError);
    if (recoveries.length === 0 && failed !== undefined) throw failed;
    return recoveries;
  }

  /** Starts roles again whose storage has failed, while the others continue. Resolves with false if only a new thread may do that. */
  async retry(roles: readonly NodeRole[]): Promise<boolean> {
    for (const role of roles) this.#stopRole(role);
    await Promise.all(this.#syncs);
    this.#markOldCopies();
    if (this.#context === undefined || this.#isStopped || this.#excluded.size > 0) return false;
    for (const role of roles) this.#startRole(role, this.#context);
    return true;
  }

  /** Stops the roles for which `mustStop` returns true, and reports why, even if their storage has failed before. */
  exclude(failure: StorageError, mustStop: (role: NodeRole) => boolean): void {
    for (const role of this.#settings.roles) {
      if (!mustStop(role) || this.#excluded.has(role)) continue;
      this.#excluded.add(role);
      this.#fail(failure, role);
    }
  }

  #startRole(role: NodeRole, context: ActorContext): RoleRecovery | StorageError {
    try {
      const actor = newActor(role, context);
      this.#actors = [...this.#actors, actor];
      this.#latest.set(role, actor);
      return actor.start();
    } catch (failure) {
      if (!(failure instanceof StorageError)) throw failure;
      this.#fail(failure, role);
      return failure;
    }
  }

  #fail(failure: StorageError, role: NodeRole): void {
    this.#stopRole(role);
    this.#tellFailure(role, failure);
  }

  #stopRole(role: NodeRole): void {
    this.#actors.find((actor) => actor.role === role)?.stop();
    this.#actors = this.#actors.filter((actor) => actor.role !== role);
  }

  /** Stops all roles at once. Resolves when nothing uses their files any more, so that the node can start again. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const actor of this.#actors) actor.stop();
    this.#actors = [];
    this.#markOldCopies();
    this.#signatures?.close();
    this.#executor?.close();
    await Promise.all(this.#syncs);
  }

  /** Returns the function that creates the state machine. */
  async #loadMachine(): Promise<() => StateMachine> {
    if (this.#thread.lacksMachine === true) return () => assert.fail("this thread has no state machine");
    const { machine } = this.#settings;
    if (machine.url !== keyValueModule.url) reportRejectionsOf(machine.url, this.#warn);
    const make = await factoryOf(machine);
    if (machine.url !== keyValueModule.url || !this.#thread.protocol.runsMachines) return make;
    if (this.#settings.roles.includes("learner")) await this.#startExecutor();
    const { wallClock, lacksTime } = this.#clock;
    const host = { wallClock, lacksTime, clocksDiffer: this.#warn };
    return () => new StoreWithMachines(make() as KeyValueMachine, { ...host, earlierCode: this.#earlierCode });
  }

  #startExecutor(): Promise<void> {
    const { node, machines: modules = [], callLimitMs = callLimits.defaultMs } = this.#settings;
    const { pulse, facts } = this.#thread;
    const hasCode = (code: readonly Need[]): void => facts?.has(code);
    this.#executor = new ExecutorHandle({
      node,
      modules,
      callLimitMs,
      clock: this.#clock.memory,
      expect: pulse.expect,
      notify: this.#warn,
      hasCode,
    });
    return this.#executor.start();
  }

  /** The learner has met a command of an earlier release for a machine of the user. It starts again with that code. */
  async #importEarlierCode(): Promise<void> {
    if (this.#isImporting) return;
    this.#isImporting = true;
    // Its turn must end first.
    await Promise.resolve();
    this.#stopRole("learner");
    this.#earlierCode = await importEarlierCode(this.#settings.machines ?? [], this.#warn);
    await Promise.all(this.#syncs);
    if (this.#context === undefined || this.#isStopped || this.#excluded.has("learner")) return;
    this.#startRole("learner", this.#context);
  }

  readonly #warn = (message: string): void => this.#notify({ kind: "machine", role: "learner", message });

  #contextWith(newMachine: () => StateMachine): ActorContext {
    const { machine } = this.#settings;
    const isStore = machine.url === keyValueModule.url;
    const notify = this.#notify;
    const trustedNode = trustedNodeOf(process.env["SYNOD_TRUST_NODE"]);
    return {
      ...this.#thread,
      settings: this.#settings,
      pulse: { later: this.#thread.pulse.later, expect: () => this.#expectSync() },
      newMachine,
      executing: this.#executor && { executor: this.#executor, after: this.#thread.pulse.after, notify: this.#warn },
      timeSource: isStore ? this.#clock : undefined,
      comparing: { intervalMs: isStore ? storeIntervalMs : machineIntervalMs, trustedNode },
      random: Math.random,
      clock: () => performance.now() / tickMilliseconds,
      signatures: this.#signatures,
      failed: (role, failure) => this.#tellFailure(role, failure),
      machineFailed: (role, { method, message }) =>
        method === "import" ? void this.#importEarlierCode() : notify({ kind: "machine", role, message }),
      refused: (role, { message }) => notify({ kind: "refused", role, message }),
      damaged: (role, { message }) => notify({ kind: "damaged", role, message }),
      lacksRoom: (role, { message }) => notify({ kind: "full", role, message }),
      removed: (role, fromSlot) => notify({ kind: "removed", role, message: showRemoval(fromSlot) }),
      clockApart: (role, node) => notify({ kind: "clock", role, message: showClock(node) }),
      buffersChanged: (role, change) => notify({ kind: "buffers", role, ...change }),
    };
  }

  /** A sync begins in the background. Returns the function to call when it has ended. */
  #expectSync(): () => void {
    const arrived = this.#thread.pulse.expect();
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#syncs.add(promise);
    return () => {
      this.#syncs.delete(promise);
      resolve();
      arrived();
    };
  }

  #markOldCopies(): void {
    for (const [role, actor] of this.#latest) {
      const message = actor.markOldCopy();
      if (message !== undefined) this.#notify({ kind: "outdated", role, message });
    }
  }

  #tellFailure(role: NodeRole, failure: StorageError): void {
    const { reason, message } = failure;
    // Another attempt would open whatever lies at the path by then.
    if (failure instanceof DisplacedLog) this.#excluded.add(role);
    // A separate node cannot restore its promises from a backup, because the latest ones would be missing.
    const { separate } = this.#settings;
    const remedy = reason === "corrupt" && separate !== undefined ? `; ${separate.remedy}` : "";
    const mayPass = (reason === "full" || reason === "io") && this.#excluded.size === 0;
    const isLost = reason === "corrupt";
    const isExcluded = this.#excluded.has(role);
    const code = failureCodeOf(failure);
    this.#notify({ kind: "failed", role, message: `${message}${remedy}`, code, mayPass, isLost, isExcluded });
    this.#markOldCopies();
  }
}

/** @throws RangeError if the variable is set to anything but the number of a node */
function trustedNodeOf(variable = ""): number | undefined {
  if (variable.trim() === "") return undefined;
  if (/^\s*[1-9]\d{0,8}\s*$/.test(variable)) return Number(variable);
  const got = JSON.stringify(variable);
  throw new RangeError(`SYNOD_TRUST_NODE: expected the number of the node whose state is right, got ${got}`);
}

/** The code for signatures is loaded only if the protocol uses them. */
async function openSignatures(signing: Signing): Promise<OpenSignatures> {
  const { openSignatures } = await import("./signing.ts");
  return openSignatures(signing, (failure) => {
    // Without the pool, no message can be sent or accepted. So this thread ends, and the supervisor starts it again
    // with a new pool.
    throw failure;
  });
}

async function factoryOf(machine: MachineModule): Promise<() => StateMachine> {
  const make = (await importMachine(machine))[machine.factory];
  if (typeof make !== "function") throw new TypeError(`${machine.url} exports no function named ${machine.factory}`);
  return () => make();
}

function showRemoval(fromSlot: number): string {
  if (fromSlot === 0) return "has stopped: it is not a member, and its number is not used again";
  return `was removed: the other members continue without it from slot ${fromSlot} on`;
}

function showClock(node: number): string {
  return `the clock of node ${node} runs faster than leases allow, or one of the two clocks has jumped: leases are not used with this node`;
}
