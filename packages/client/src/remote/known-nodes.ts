/** The nodes of which a client knows: where they are, in which order to ask them, and when to call them again. */
import type { NetworkTransport } from "@synod/transports/network";
import { endpointOfNode, parsePlace, readPlace, showPlace } from "@synod/transports/internal/network";
import { performance } from "node:perf_hooks";
import { setTimeout } from "node:timers";

type Order = Pick<KnownNodes, "all" | "replicas" | "reachable">;

/**
 * If a node that was connected does not return at the same address within this many milliseconds, other addresses are
 * tried.
 */
const elsewhereMs = 1000;
/** The pause between attempts to call a node that has left, in milliseconds. */
const leftPauseMs = 60_000;
/** A client that connects, or whose nodes restart, reaches the others within this many milliseconds. */
const reconnectMs = 2000;
/** More than the number of nodes at any time, including those that have left. */
const manyNodes = 1024;

export class KnownNodes {
  readonly #transport: NetworkTransport;
  readonly #isWitness: (node: number) => boolean;
  readonly #addresses = new Map<number, string>();
  #members: readonly unknown[] = [];
  /** Nodes that join get a higher number. */
  #highest = 0;
  /** Each read needs it, so it is kept until a node or a connection comes or goes. */
  #order: Order | undefined;
  /** When a connection last came or went. */
  #changedMs = performance.now();

  constructor(transport: NetworkTransport, isWitness: (node: number) => boolean) {
    this.#transport = transport;
    this.#isWitness = isWitness;
  }

  get addresses(): ReadonlyMap<number, string> {
    return this.#addresses;
  }

  /** Begins with the connected nodes. */
  get all(): readonly number[] {
    return (this.#order ??= this.#sorted()).all;
  }

  /** The same without witnesses. */
  get replicas(): readonly number[] {
    return (this.#order ??= this.#sorted()).replicas;
  }

  /**
   * The connected replicas, or all known ones when none is connected, because nodes that have left the cluster remain
   * known.
   */
  get reachable(): readonly number[] {
    return (this.#order ??= this.#sorted()).reachable;
  }

  isConnected(node: number): boolean {
    return this.#transport.isConnected(endpointOfNode(node));
  }

  /** Whether most members are connected, or may be so in a moment. */
  get mayWork(): boolean {
    const members = this.#members.length > 0 ? this.#members : this.all;
    const connected = members.filter((node) => this.isConnected(Number(node)));
    return 2 * connected.length > members.length || performance.now() < this.#changedMs + reconnectMs;
  }

  hasLeft(node: number): boolean {
    return node <= this.#highest && !this.#members.includes(node);
  }

  /**
   * Takes the addresses and members that a node has reported, and calls the nodes that are not connected.
   *
   * @param reporter the node that sent the report, while its connection is not complete; the client must not dial this
   *   node again
   */
  learn({ nodes, members, highest }: Readonly<Record<string, unknown>>, reporter = 0): void {
    // A witness, or a node that is starting, does not know the members.
    if (Array.isArray(members) && members.length > 0 && typeof highest === "number") {
      this.#members = members;
      this.#highest = highest;
    }
    for (const [node, address] of Object.entries(Object(nodes)).slice(0, manyNodes)) {
      const place = readPlace(address);
      if (!/^[1-9]\d{0,8}$/.test(node) || place === undefined) continue;
      this.#addresses.set(Number(node), showPlace(place));
      this.#order = undefined;
      if (Number(node) !== reporter) this.#dial(Number(node));
    }
  }

  /** The transport gives up the earlier address of a node that has moved. Another node may be there now. */
  connected(): void {
    this.#changedMs = performance.now();
    this.#order = undefined;
    const taken = new Set([...this.#addresses].filter(([node]) => this.isConnected(node)).map(([, place]) => place));
    for (const [node, place] of this.#addresses) if (!taken.has(place)) this.#dial(node);
  }

  /** Tries the known address again after a while, because the last used address may be outdated. */
  disconnected(node: number): void {
    this.#changedMs = performance.now();
    this.#order = undefined;
    setTimeout(() => this.#dial(node), elsewhereMs).unref();
    if (this.#transport.connected.size > 0) return;
    // If the members are lost, a recovery may begin at the address of a node that has left.
    const left = this.all.filter((each) => this.hasLeft(each));
    this.#highest = 0;
    for (const each of left) this.#dial(each);
  }

  #dial(node: number): void {
    const place = this.#addresses.get(node);
    if (place === undefined || this.isConnected(node)) return;
    // A member may have the address of a node that has left.
    const isUnused =
      this.hasLeft(node) && [...this.#addresses].every(([each, at]) => at !== place || this.hasLeft(each));
    this.#transport.dial(parsePlace(place), isUnused ? leftPauseMs : undefined);
  }

  #sorted(): Order {
    const sorted = [...this.#addresses.keys()].sort((one, other) => one - other);
    const all = [
      ...sorted.filter((node) => this.isConnected(node)),
      ...sorted.filter((node) => !this.isConnected(node)),
    ];
    const replicas = all.filter((node) => !this.#isWitness(node));
    const connected = replicas.filter((node) => this.isConnected(node));
    return { all, replicas, reachable: connected.length > 0 ? connected : replicas };
  }
}
