/**
 * A cluster in a browser tab: a Web Worker for each role, a connection between each two of them, and a client in the
 * page.
 */
import { multi, type Plan } from "@synod/actors/multi";
import { Connection, KeyValueClient, type ClusterStatus, type RoleState } from "@synod/client";
import { clusterStatusOf } from "@synod/client/internal";
import { Host } from "@synod/driver";
import { addressOf, type Address, type NodeRole } from "@synod/protocol";
import { WebPortTransport } from "@synod/transports/web-port";
import { newCodec } from "@synod/wire";
import { transfer } from "comlink";
import { setImmediate } from "../shims/timers.ts";
import { hasDisk } from "./disk.ts";
import { RoleWorker } from "./role.ts";

const clientNumber = 1;

/** A role that can have a worker. The worker may have ended. */
interface Child {
  readonly node: number;
  readonly role: NodeRole;
  readonly address: Address;
  running: RoleWorker | undefined;
  /** The reason if the worker has ended by itself. */
  failure: string | undefined;
}

/** Only one page at a time can run the cluster. The browser releases this lock when the page is closed. */
const pageLock = "synod cluster";

export class TabCluster {
  readonly client: KeyValueClient;
  /** Whether the roles store their state on disk, and not only in memory. */
  readonly isDurable: boolean;
  readonly roles: readonly NodeRole[];
  readonly #plan: Plan;
  readonly #children: readonly Child[];
  readonly #transport = new WebPortTransport();
  readonly #connection: Connection;
  /** The number of workers started so far. */
  #workers = 0;

  private constructor(plan: Plan, isDurable: boolean) {
    this.#plan = plan;
    this.isDurable = isDurable;
    this.roles = [...new Set(plan.nodes.flatMap(({ roles }) => roles))];
    this.#children = plan.nodes.flatMap(({ node, roles }) =>
      roles.map((role) => ({ node, role, address: addressOf(role, node), running: undefined, failure: undefined })),
    );
    const host = new Host({
      ...{ transport: this.#transport, codec: newCodec<{ readonly kind: string }>(plan.layout) },
      ...{ group: 0, checksum: false, lends: true },
      route: (address) => address,
      later: setImmediate,
    });
    const { layout, access } = plan;
    const route = (address: Address): number => address;
    this.#connection = new Connection({ client: clientNumber, layout, access, route, host, closed: () => undefined });
    this.client = new KeyValueClient(this.#connection);
  }

  /** Starts the cluster with the state on disk, as soon as no other page uses it. */
  static async start(nodes = 3): Promise<TabCluster> {
    const isDurable = await hasDisk();
    if (isDurable) await holdLock();
    const cluster = new TabCluster(multi.plan({ nodes, quorums: undefined, learning: undefined }), isDurable);
    const starts = await Promise.allSettled(cluster.#children.map((child) => cluster.#start(child)));
    // A role with a damaged disk stays down, and the others continue.
    const failed = starts.filter((start) => start.status === "rejected");
    if (failed.length === starts.length) throw failed[0]?.reason;
    cluster.#connection.start();
    return cluster;
  }

  async status(): Promise<ClusterStatus> {
    return clusterStatusOf(await Promise.all(this.#children.map(stateOf)), this.#connection.sentMessages);
  }

  /** Ends the workers of a node, or of one of its roles, immediately. */
  async kill(node: number, role?: NodeRole): Promise<void> {
    for (const child of this.#find(node, role)) this.#end(child);
  }

  /** Starts the roles that are down, with their state on disk. */
  async restart(node: number, role?: NodeRole): Promise<void> {
    const ended = this.#find(node, role).filter(({ running }) => running === undefined);
    const forgot = this.isDurable ? undefined : ended.find((child) => !multi.forgetful.includes(child.role));
    if (forgot !== undefined) {
      throw new Error(
        `the ${forgot.role} of node ${node} had its promises in memory only, and may not take part without them: ` +
          "reload the page for a new cluster",
      );
    }
    await Promise.all(ended.map((child) => this.#start(child)));
  }

  #find(node: number, role: NodeRole | undefined): readonly Child[] {
    const found = this.#children.filter((child) => child.node === node && (role === undefined || child.role === role));
    if (found.length === 0)
      throw new RangeError(`there is no node ${node}: the nodes are 1 to ${this.#plan.nodes.length}`);
    return found;
  }

  async #start(child: Child): Promise<void> {
    const { node, role, address } = child;
    const started = new RoleWorker(`node ${node} ${role}`, (why) => this.#end(child, why));
    child.failure = undefined;
    this.#wire(address, started);
    child.running = started;
    this.#workers += 1;
    const { configuration } = this.#plan;
    const settings = { node, role, thread: this.#workers, configuration, isDurable: this.isDurable };
    try {
      await started.ask((control) => control.start(settings));
    } catch (cause) {
      if (child.running === started) this.#end(child, cause instanceof Error ? cause.message : String(cause));
      throw cause;
    }
  }

  /** Connects a new role to the client and to all running roles. */
  #wire(address: Address, { control }: RoleWorker): void {
    const { port1, port2 } = new MessageChannel();
    this.#transport.connect(address, port1);
    void control.connect(this.#connection.endpoint, transfer(port2, [port2]));
    for (const { address: other, running } of this.#children) {
      if (running === undefined) continue;
      const { port1: here, port2: there } = new MessageChannel();
      void control.connect(other, transfer(here, [here]));
      void running.control.connect(address, transfer(there, [there]));
    }
  }

  /** @param why the reason; undefined when the user has ended the role */
  #end(child: Child, why?: string): void {
    const ended = child.running;
    if (ended === undefined) return;
    child.running = undefined;
    child.failure = why;
    ended.end(why);
    this.#transport.disconnect(child.address);
    for (const { running } of this.#children) void running?.control.disconnect(child.address);
  }
}

function holdLock(): Promise<void> {
  return new Promise((resolve, reject) => {
    const untilThePageIsGone = (): Promise<never> => {
      resolve();
      return new Promise(() => undefined);
    };
    navigator.locks.request(pageLock, untilThePageIsGone).catch(reject);
  });
}

async function stateOf(child: Child): Promise<RoleState> {
  const { node, role, running } = child;
  // If the worker ends meanwhile, there is no report.
  const report = await running?.ask((control) => control.report()).catch(() => undefined);
  return { node, role, running: child.running !== undefined, failure: child.failure, report };
}
