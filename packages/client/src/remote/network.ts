/**
 * Connects a process to the nodes of a cluster on other hosts, with one connection for each node, which all clients of
 * the process share. Any node can report the addresses of the others.
 */
import { defaultDeadlineMs, whenLate, Overloaded } from "@synod/calls/internal";
import { Host } from "@synod/driver";
import { readRevokedKeys } from "@synod/node-state/internal";
import { addressOf, limits, nodeOf, type Access, type Layout } from "@synod/protocol";
import type { Endpoint } from "@synod/transports";
import {
  certificateFaultOf,
  clientsOfProcess,
  drawClientNumbers,
  endpointOfNode,
  EndpointTaken,
  networkEndpointOf,
  parsePlace,
  readObject,
} from "@synod/transports/internal/network";
import { NetworkTransport, Refused, type TlsKeys } from "@synod/transports/network";
import { newCodec } from "@synod/wire";
import { randomUUID } from "node:crypto";
import { performance } from "node:perf_hooks";
import { setImmediate } from "node:timers";
import type { MessagePort } from "node:worker_threads";
import type { ClientHost, ClientPlace } from "../base/client-base.ts";
import { overNetwork } from "../session/pipelines.ts";
import { Congestion } from "./congestion.ts";
import { Unreachable } from "./errors.ts";
import { ClientGate } from "./gate.ts";
import { KnownNodes } from "./known-nodes.ts";
import { loadLayout } from "./layouts.ts";
import { Questions } from "./questions.ts";
import { RefusalWarning } from "./refusal-warning.ts";
import type { Known } from "./welcome.ts";

interface LocalNode {
  readonly node: number;
  /** Opens a connection to the node, without a socket. */
  openPort(): MessagePort;
}

export interface NetworkSettings {
  /** `HOST:PORT` of some nodes; one that answers is enough. */
  readonly endpoints: readonly string[];
  readonly tls: TlsKeys | undefined;
  readonly token: string | undefined;
  /** How long to look for a node that answers, in milliseconds. */
  readonly deadlineMs: number;
  /** A node of this process, to which all `endpoints` lead. */
  readonly local?: LocalNode | undefined;
  /** The only cluster to use. By default it is that of the first node that answers. */
  readonly cluster?: string | undefined;
  /** The only generation of the cluster to use. By default it is that of `local`, or else the latest that a node names. */
  readonly generation?: number | undefined;
  /** What another connection has learned already: the messages of the cluster's protocol, and the keys that were revoked. */
  readonly layout?: readonly Layout[] | undefined;
  readonly revokedKeys?: readonly string[] | undefined;
}

/** After one node has answered, the client waits this many milliseconds for the others to answer or fail. One of them is the leader. */
const othersMs = 500;
/** A question waits this long for them, so that a distant node does not count as down. Connecting takes three round trips. */
const distantMs = 2500;
/** The longest delay of a timer. Node treats a longer one as 0. */
const longestMs = 2 ** 31 - 1;
export class ClientNetwork {
  readonly nodes: KnownNodes;
  readonly questions: Questions;
  readonly #settings: NetworkSettings;
  readonly #gate: ClientGate;
  readonly #transport: NetworkTransport;
  readonly #congestion = new Congestion(() => performance.now());
  readonly #failures = new Map<string, Error>();
  readonly #refusal = new RefusalWarning();
  readonly #revokedKeys = new Set<string>();
  readonly #firstNumber = drawClientNumbers(Math.random);
  #host: ClientHost<{ readonly kind: string }> | undefined;
  #layout: readonly Layout[] = [];
  /** The clients that have not closed, by their numbers, and the number that was given last. */
  readonly #present = new Set<number>();
  #latest = 0;
  #changed: () => void = () => undefined;
  #taken = false;
  /** Set while some node has neither answered nor failed since the client began. */
  #connecting: Promise<unknown> | undefined;
  #isClosed = false;
  readonly #isOfUser: boolean;
  /** Called when a node is connected or disconnected. */
  #pathChanged: (endpoint: Endpoint, isOpen: boolean) => void = () => undefined;

  private constructor(settings: NetworkSettings) {
    this.#settings = settings;
    this.#isOfUser = settings.local === undefined && settings.generation === undefined;
    this.#gate = new ClientGate({
      tls: settings.tls,
      token: settings.token,
      cluster: settings.cluster,
      generation: settings.generation,
      keepsGeneration: !this.#isOfUser,
      mayWork: () => this.nodes.mayWork,
      disconnectAll: (why) => {
        for (const endpoint of this.endpoints) this.#transport.disconnect(endpoint, why);
      },
      recognised: ({ about, endpoint }) => this.nodes.learn(about, nodeOf(endpoint)),
    });
    this.#transport = new NetworkTransport({
      endpoint: addressOf("client", this.#firstNumber),
      instance: randomUUID(),
      tls: settings.tls,
      gate: this.#gate,
      portTo: (place) => settings.local && this.#portTo(place, settings.local),
      events: {
        opened: (endpoint) => {
          this.nodes.connected();
          this.#failures.delete(this.nodes.addresses.get(nodeOf(endpoint)) ?? "");
          this.#refusal.connected();
          this.questions.arrived(nodeOf(endpoint));
          this.#pathChanged(endpoint, true);
          this.#changed();
        },
        closed: (endpoint) => {
          this.nodes.disconnected(nodeOf(endpoint));
          this.questions.left(nodeOf(endpoint));
          this.#pathChanged(endpoint, false);
          // The nodes may return at new addresses. The first endpoints may be names that lead to them.
          if (this.#transport.connected.size === 0) this.#dialFirst();
        },
        receiving: (_, sinceMs) => this.#congestion.receivedPart(sinceMs),
        said: (endpoint, text) => this.#hear(nodeOf(endpoint), text),
        refused: (place, why) => {
          this.#failures.set(place, why);
          const isShutOut =
            this.#gate.known !== undefined && why instanceof Refused && this.#transport.connected.size === 0;
          // The clients of a node or a peer have a log of their own.
          if (isShutOut && this.#isOfUser) this.#refusal.refused(place, why.message);
          if (why instanceof EndpointTaken) this.#taken = true;
          this.#changed();
        },
      },
    });
    this.#revoke(settings.revokedKeys ?? []);
    this.nodes = new KnownNodes(this.#transport, (node) => this.#gate.known?.access.witnesses?.includes(node) === true);
    this.questions = new Questions(
      (node, text) => this.#transport.say(endpointOfNode(node), text),
      (node) => this.#failures.get(this.nodes.addresses.get(node) ?? ""),
    );
  }

  /** Resolves once a node has answered. Rejects with Unreachable. */
  static async open(settings: NetworkSettings): Promise<ClientNetwork> {
    for (const endpoint of settings.endpoints) checkEndpoint(endpoint);
    const until = performance.now() + settings.deadlineMs;
    for (;;) {
      const network = new ClientNetwork(settings);
      let isOpen = false;
      try {
        isOpen = await network.#reach(until - performance.now());
        if (isOpen) return network;
      } finally {
        if (!isOpen) network.close();
      }
    }
  }

  get cluster(): Known {
    if (this.#gate.known === undefined) throw new Unreachable({ message: "no node has answered yet" });
    return this.#gate.known;
  }

  get generation(): number | undefined {
    return this.#gate.generation;
  }

  /** Plain data, with which another thread reaches the same cluster, with the present addresses and keys. */
  get settingsForThread(): NetworkSettings {
    const { nodes } = this;
    const { tls } = this.#transport;
    const addresses = [...nodes.addresses].flatMap(([node, address]) => (nodes.hasLeft(node) ? [] : [address]));
    return {
      endpoints: [...new Set([...this.#settings.endpoints, ...addresses])],
      tls: tls && plainKeysOf(tls),
      token: this.#settings.token,
      deadlineMs: defaultDeadlineMs,
      cluster: this.cluster.cluster,
      generation: this.generation,
      layout: this.#layout,
      revokedKeys: [...this.#revokedKeys],
    };
  }

  /** Whether the protocol has messages of a kind. */
  speaks(kind: string): boolean {
    return this.#layout.some((layout) => layout.kind === kind);
  }

  /** The endpoints of the connected nodes. */
  get endpoints(): Iterable<Endpoint> {
    return this.#transport.connected.keys();
  }

  watchPaths(pathChanged: (endpoint: Endpoint, isOpen: boolean) => void): void {
    this.#pathChanged = pathChanged;
  }

  /** How clients use the protocol, with the present nodes. */
  get access(): Access {
    const { nodes } = this;
    const { access } = this.cluster;
    return {
      ...overNetwork(access),
      isReceiving: this.#congestion.isReceiving,
      get nodes() {
        return nodes.replicas;
      },
      get reachable() {
        return nodes.reachable;
      },
    };
  }

  /** Whether all client numbers of this process are in use. */
  get isFull(): boolean {
    return this.#present.size >= clientsOfProcess;
  }

  /** The connections for a new client of this process. */
  newPlace(closed: () => void): ClientPlace {
    if (this.#host === undefined) throw new Unreachable({ message: "no node has answered yet" });
    if (this.isFull) {
      const message = `overloaded: a process can have ${clientsOfProcess} clients; close those that you no longer need`;
      throw new Overloaded({ message, mayTakeEffect: false });
    }
    // Client numbers are used again, but never that of an existing client, because the two would receive each other's
    // answers.
    do this.#latest = (this.#latest + 1) % clientsOfProcess;
    while (this.#present.has(this.#latest));
    const number = this.#latest;
    this.#present.add(number);
    return {
      client: this.#firstNumber + number,
      layout: this.#layout,
      route: networkEndpointOf,
      host: this.#host,
      closed: () => {
        this.#present.delete(number);
        closed();
      },
    };
  }

  /** @throws Unreachable for invalid keys, or for a cluster without TLS */
  renew(tls: TlsKeys): void {
    if (this.#settings.tls === undefined)
      throw new Unreachable({ message: 'tls: the connection was made with "plain"' });
    withKeys(() => this.#transport.renew(tls));
  }

  /** Asks a node something that is not part of the protocol. Rejects with NotAnswered. */
  async ask(node: number, question: string, about?: object): Promise<unknown> {
    if (this.#connecting !== undefined && !this.#isSettled(node)) await this.#connecting;
    return this.questions.ask(node, question, about);
  }

  close(): void {
    this.#isClosed = true;
    this.#changed();
    this.questions.close();
    this.#transport.close();
  }

  /** Returns false when other clients already use these numbers. */
  async #reach(deadlineMs: number): Promise<boolean> {
    withKeys(() => {
      requireAuthority(this.#settings.tls);
      this.#dialFirst();
    });
    if (!(await this.#until(() => this.#gate.known !== undefined || this.#taken, deadlineMs))) {
      const cause = [...this.#failures.values()].find(certificateFaultOf);
      throw new Unreachable({ message: showFailures(this.#settings.endpoints, this.#failures), cause });
    }
    if (this.#taken || this.#gate.known === undefined) return false;
    this.#layout = this.#settings.layout ?? (await loadLayout(this.#gate.known.protocol));
    this.#host = new Host({
      transport: this.#transport,
      codec: newCodec(this.#layout),
      group: 0,
      checksum: true,
      lends: true,
      frameBytes: limits.clientFrameBytes,
      route: networkEndpointOf,
      later: (turn) => void setImmediate(turn),
    });
    const areSettled = (): boolean => this.#isClosed || this.nodes.all.every((node) => this.#isSettled(node));
    if (!(await this.#until(areSettled, othersMs)) && this.#isOfUser)
      this.#connecting = this.#until(areSettled, distantMs - othersMs).then(() => (this.#connecting = undefined));
    return !this.#taken;
  }

  #isSettled(node: number): boolean {
    const { nodes } = this;
    return nodes.isConnected(node) || nodes.hasLeft(node) || this.#failures.has(nodes.addresses.get(node) ?? "");
  }

  #dialFirst(): void {
    for (const endpoint of this.#settings.endpoints) this.#transport.dial(parsePlace(endpoint));
  }

  /** Waits for a condition. Returns whether it became true in time. */
  #until(condition: () => boolean, timeMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const done = (isSo: boolean): void => {
        stopWaiting();
        this.#changed = () => undefined;
        resolve(isSo);
      };
      const stopWaiting = whenLate(Math.min(Math.max(0, timeMs), longestMs), () => done(false));
      this.#changed = () => {
        if (condition()) done(true);
      };
      this.#changed();
    });
  }

  #portTo(place: string, local: LocalNode): Promise<MessagePort> | undefined {
    const isLocal = this.#settings.endpoints.includes(place) || this.nodes.addresses.get(local.node) === place;
    return isLocal ? Promise.resolve(local.openPort()) : undefined;
  }

  /** A node reports the addresses of the nodes or revoked keys, or answers a question. */
  #hear(node: number, text: string): void {
    const said = readObject(text);
    const { nodes, revoked } = said;
    if (nodes !== undefined) this.nodes.learn(said);
    else if (revoked !== undefined) this.#revoke(readRevokedKeys(revoked).map(({ key }) => key));
    else this.questions.hear(node, said);
  }

  #revoke(keys: readonly string[]): void {
    for (const key of keys) this.#revokedKeys.add(key);
    this.#transport.revoke(keys);
  }
}

/** OpenSSL would accept any text, and the client would then blame the certificates of the nodes. */
function requireAuthority(tls: TlsKeys | undefined): void {
  if (typeof tls?.authority === "string" && !/CERTIFICATE-----\s/.test(tls.authority))
    throw new Error("the authority contains no certificate; pass the contents of its file, read as UTF-8");
}

/** Programs without types pass the Buffers of files, which would reach another thread as mere bytes. */
function plainKeysOf({ authority, certificate, key, crl }: TlsKeys): TlsKeys {
  const plain = <Part>(part: Part): Part | string => (Buffer.isBuffer(part) ? part.toString() : part);
  return { authority: plain(authority), certificate: plain(certificate), key: plain(key), crl: plain(crl) };
}

/** Invalid keys are noticed when they are first parsed. @throws Unreachable */
function withKeys(use: () => void): void {
  try {
    use();
  } catch (cause) {
    const message = `tls: expected PEM texts of the authority, the certificate and its key: ${String(cause)}`;
    throw new Unreachable({ message });
  }
}

function showFailures(endpoints: readonly string[], failures: ReadonlyMap<string, Error>): string {
  const each = endpoints.map((endpoint) => `${endpoint}: ${failures.get(endpoint)?.message ?? "no answer"}`);
  return `no node of the cluster can be reached: ${each.join("; ")}`;
}

function checkEndpoint(endpoint: string): void {
  try {
    parsePlace(endpoint);
  } catch (cause) {
    if (!(cause instanceof RangeError)) throw cause;
    throw new Unreachable({ message: `endpoints: ${cause.message}` });
  }
}
