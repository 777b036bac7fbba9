/** A machine of the cluster. It has an address in the network, and one node at a time. */
import { join } from "node:path";
import { withClock } from "./clock.ts";
import type { Network } from "./network/network.ts";
import { synodCommand } from "../synod-command.ts";
import { NodeProcess } from "./node-process.ts";
import { killedWithParent } from "./tools.ts";

/** A node on a machine. */
export interface MachineNode {
  /** For a peer, whose nodes change, this is the number of the machine. */
  readonly node: number;
  /** The folder with its configuration and data. */
  readonly folder: string;
  /** The flags that say which node it is, and where it listens. */
  readonly flags: readonly string[];
  /** Where it serves etcd's protocol, if it does. */
  readonly etcd: string | undefined;
}

/** These sizes are so small that logs are trimmed and snapshots are sent within minutes. */
const sizes = ["--segment-bytes", "65536", "--snapshot-bytes", "262144"] as const;

/** Only clients compact, so that the judge knows which revisions must still be there. */
const etcdHistory = ["--etcd-history-seconds", "86400"] as const;

export class Machine {
  readonly number: number;
  readonly #network: Network;
  readonly #flags: readonly string[];
  #tenant: MachineNode | undefined;
  #process: NodeProcess | undefined;
  #failure: string | undefined;
  #isDismissed = false;
  #longestStartMs = 0;
  /** Pending while a fault changes the files of the node. */
  #downtime: Promise<unknown> = Promise.resolve();

  /** @param flags for each node of this machine */
  constructor(number: number, network: Network, flags: readonly string[]) {
    this.number = number;
    this.#network = network;
    this.#flags = flags;
  }

  /** The node on this machine; undefined when there is none. */
  get tenant(): MachineNode | undefined {
    return this.#tenant;
  }

  /** Where etcd's clients reach the node; undefined when it has left. */
  get etcd(): string | undefined {
    return this.#process && this.#tenant?.etcd;
  }

  /** Describes how a node of this machine has ended unexpectedly. */
  get failure(): string | undefined {
    return this.#failure;
  }

  /** Puts a new node on this machine. The previous one has left. */
  settle(tenant: MachineNode): void {
    const { node, folder, flags, etcd } = tenant;
    this.#tenant = tenant;
    this.#isDismissed = false;
    // The port for health and metrics is not used, so any free one will do.
    const words = ["node", "--observe", "127.0.0.1:0", ...sizes, ...this.#flags, ...flags];
    if (etcd !== undefined) words.push("--etcd", etcd, ...etcdHistory);
    this.#process = new NodeProcess({
      command: this.#network.on(this.number, killedWithParent(withClock(folder, synodCommand(...words)))),
      log: join(folder, "log.txt"),
      onEnded: (how) => {
        if (!this.#isDismissed) this.#failure ??= `node ${node} ${how}; see ${join(folder, "log.txt")}`;
      },
    });
  }

  /** Resolves when the node takes part or has ended, or when the signal aborts. */
  async start(signal: AbortSignal): Promise<void> {
    await this.#downtime;
    const since = performance.now();
    await this.#process?.start(signal);
    this.#longestStartMs = Math.max(this.#longestStartMs, performance.now() - since);
  }

  /** The longest time that a node of this machine needed to start. */
  get longestStartMs(): number {
    return this.#longestStartMs;
  }

  /** Must be called before the node is removed from the cluster, because it then ends by itself. */
  dismiss(): void {
    this.#isDismissed = true;
  }

  /** Kills the node. It is never started again. */
  async vacate(): Promise<void> {
    const process = this.#process;
    this.#process = undefined;
    await process?.end("SIGKILL");
  }

  async kill(): Promise<void> {
    await this.#process?.end("SIGKILL");
  }

  /** Kills the node, and changes its files. Other faults cannot start it meanwhile. */
  async whileDown(change: () => Promise<void>): Promise<void> {
    const done = this.kill().then(change);
    this.#downtime = Promise.allSettled([done]);
    await done;
  }

  /** Stops the node properly. */
  async stop(): Promise<void> {
    await this.#process?.end("SIGTERM");
  }

  pause(): void {
    this.#process?.pause();
  }

  resume(): void {
    this.#process?.resume();
  }
}
