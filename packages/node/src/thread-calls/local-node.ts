/** What a node offers to the code in its state thread. */
import type { RunningRoles } from "@synod/actors/internal";
import { Connection, overNetwork, sharingResults } from "@synod/client/internal";
import { clientOfNode, clientsOfNode, type Access, type NodeRole, type RoleStatus } from "@synod/protocol/internal";
import { networkEndpointOf } from "@synod/transports/internal/network";
import Comlink, { type Remote } from "comlink";
import { MessageChannel, type MessagePort } from "node:worker_threads";
import type { ConsensusCalls, LinkView, StateSettings } from "./calls.ts";
import type { LocalReplica } from "./local-replica.ts";

export class LocalNode {
  readonly node: number;
  readonly replica: Pick<LocalReplica, "query" | "seesOverdue" | "follow">;
  readonly #settings: StateSettings;
  readonly #thread: RunningRoles;
  readonly #consensus: Remote<ConsensusCalls>;
  /** The numbers of clients that are free. */
  readonly #clients: number[];
  /** This node and those that it reaches, without witnesses. One of them leads, or names the leader. */
  #reachable: readonly number[];
  #clientUrls: LinkView["clientUrls"] = {};

  constructor(settings: StateSettings, thread: RunningRoles, consensus: Remote<ConsensusCalls>, replica: LocalReplica) {
    this.node = settings.node;
    this.replica = replica;
    this.#settings = settings;
    this.#thread = thread;
    this.#consensus = consensus;
    this.#clients = Array.from({ length: clientsOfNode }, (_, index) => clientOfNode(this.node, index));
    this.#reachable = [this.node];
  }

  set view({ connected, clientUrls }: LinkView) {
    const { witnesses = [] } = this.#settings.network.access;
    this.#reachable = [this.node, ...connected.filter((node) => !witnesses.includes(node))];
    this.#clientUrls = clientUrls;
  }

  /**
   * A session whose calls this node's replica answers: a command when it has applied it, and a linearizable query when it has
   * reached the read index. Its messages take the connections between the nodes.
   */
  connect(): Connection {
    const client = this.#clients.shift();
    if (client === undefined) throw new RangeError(`a node has at most ${clientsOfNode} sessions of its own`);
    const { host } = this.#thread;
    const reachable = (): readonly number[] => this.#reachable;
    const access: Access = {
      ...overNetwork(this.#settings.network.access),
      get nodes() {
        return reachable();
      },
    };
    const connection = new Connection({
      client,
      access,
      learner: this.node,
      layout: this.#thread.protocol.layout,
      route: networkEndpointOf,
      host: {
        counters: host.counters,
        // A client has timers of its own.
        attach: (address, session) =>
          host.attach(address, {
            post: (from, message) => session.post(from, message),
            get busy() {
              return session.busy;
            },
            turn: () => session.turn(),
            tick: () => undefined,
            quietTicks: Infinity,
          }),
        detach: (address) => host.detach(address),
        wake: (address) => host.wake(address),
        send: (from, to, message) => host.send(from, to, message),
      },
      closed: () => void this.#clients.push(client),
    });
    connection.start();
    return connection;
  }

  /** Opens a connection to the node, for its greeting and for questions. */
  openPort(): MessagePort {
    const { port1, port2 } = new MessageChannel();
    void this.#consensus.accept(Comlink.transfer(port2, [port2]));
    return port1;
  }

  /** The status of a role is empty if it does not run. Callers share the question, because it wakes the consensus thread. */
  readonly statuses = sharingResults(async (): Promise<Readonly<Partial<Record<NodeRole, RoleStatus>>>> => ({
    ...(await this.#consensus.statuses()),
    learner: this.#thread.statusOf("learner"),
  }));

  /** The URL at which a node serves clients of etcd, also while it is down. */
  clientUrlOf(node: number): string | undefined {
    return this.#clientUrls[node];
  }

  /** Lets everybody use a peer port without TLS, or only members. */
  admitStrangers(does: boolean): void {
    Atomics.store(this.#settings.admitsStrangers, 0, Number(does));
  }
}
