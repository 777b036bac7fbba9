/**
 * Carries frames between processes and hosts, over TCP with TLS. There is one connection for each pair of endpoints,
 * whichever end opened it.
 *
 * A gate decides which connections to admit, and what the ends send each other in the greeting. This class handles the
 * connections, their limits, and reconnecting.
 */
import { limits, roleOf } from "@synod/protocol";
import type { X509Certificate } from "node:crypto";
import { clearInterval, setInterval } from "node:timers";
import type { MessagePort } from "node:worker_threads";
import { newTransportCounters, type Endpoint, type TakeFrame, type Transport } from "../transport.ts";
import { Callers } from "./callers.ts";
import { chainOf } from "./chain.ts";
import { Connection, type PathProgress, type PathTraffic } from "./connection.ts";
import { Dialler, usualPauseMs } from "./dialler.ts";
import { askGate, type Admission, type Gate, type Peer } from "./gate.ts";
import { Refused } from "./hello.ts";
import { PortSocket, type AnySocket } from "./port-socket.ts";
import { ReadBudget } from "./read-budget.ts";
import { callerOf, secureContextOf, showPlace, unbelievedOf, type Place, type TlsKeys } from "./sockets.ts";
import { Trust } from "./trust.ts";

export interface NetworkOptions {
  /** The endpoint at this end. */
  readonly endpoint: Endpoint;
  /** Identifies one run of this process. */
  readonly instance: string;
  /** Undefined for a network without TLS. */
  readonly tls: TlsKeys | undefined;
  readonly gate: Gate;
  /** The limit for bytes that were sent to an endpoint and are not taken yet. Frames above it are dropped. Both ends need the same limit. */
  readonly pathBytes?: number;
  /**
   * The limit for bytes that wait for all clients together. Above it, the clients that read most slowly are
   * disconnected.
   */
  readonly clientsBytes?: number;
  /** The limit for open connections. Above it, new clients are refused. */
  readonly connections?: number;
  readonly events?: NetworkEvents;
  /** For an address that leads to this process: opens a port whose other end a transport accepts. Otherwise undefined. */
  readonly portTo?: ((place: string) => Promise<MessagePort> | undefined) | undefined;
}

export interface NetworkEvents {
  opened?(endpoint: Endpoint): void;
  closed?(endpoint: Endpoint, why: string): void;
  /** A client reads too slowly, and its connection is about to close. */
  hungUp?(endpoint: Endpoint, why: string): void;
  /** Bytes of a frame have arrived, and more will follow. The first ones came `sinceMs` ago. */
  receiving?(endpoint: Endpoint, sinceMs: number): void;
  /** The other end has sent a text besides the frames. */
  said?(endpoint: Endpoint, text: string): void;
  /**
   * A connection failed: this end refused a caller, or the called end refused this one or did not answer.
   *
   * @param place the address that was called, or the address of the caller; "somebody" when it is no longer known
   * @param dialled the same address, when this end called
   */
  refused?(place: string, why: Error, dialled?: Place): void;
}

const tickMs = 1000;
const ownProcess = "this process";
const manyConnections = 4096;
const manyClientsBytes = 256 * 1024 * 1024;
/** The bytes that wait for clients are counted each time this fraction of their limit has been sent. */
const countedPart = 16;

export class NetworkTransport implements Transport {
  readonly counters = newTransportCounters();
  readonly #options: NetworkOptions;
  readonly #pathBytes: number;
  readonly #paths = new Map<Endpoint, Connection>();
  readonly #diallers = new Map<string, Dialler>();
  readonly #readBudget = new ReadBudget();
  readonly #trust: Trust;
  #tls: TlsKeys | undefined;
  readonly #callers: Callers;
  #take: TakeFrame | undefined;
  /** Frames that arrived before there was a receiver; limited by the paths. */
  readonly #early: [frame: Uint8Array, from: Connection][] = [];
  /** Bytes sent to clients since unread ones were last counted. */
  #uncountedBytes = 0;
  #ticking: NodeJS.Timeout | undefined;
  readonly #stopWatching: (() => void) | undefined;
  #closed = false;

  constructor(options: NetworkOptions) {
    this.#options = options;
    this.#tls = options.tls;
    this.#trust = new Trust(options.tls);
    this.#pathBytes = options.pathBytes ?? limits.pathBytes;
    const { endpoint, instance, gate, connections = manyConnections } = options;
    this.#callers = new Callers({
      endpoint,
      instance,
      connections,
      tls: () => this.#tls,
      connected: this.#paths,
      admit: (hello, socket) =>
        gate.admit(hello, this.#trustedPeerOf(socket, "the caller"), this.#paths.get(hello.endpoint)?.instance),
      opened: (hello, socket, admission) => this.#open(socket, hello.endpoint, hello.instance, admission),
      refused: (place, why) => this.#refused(place, why),
    });
    this.#ticking = setInterval(() => {
      for (const connection of [...this.#paths.values()]) connection.tick();
    }, tickMs).unref();
    this.#stopWatching = options.tls?.watch?.((renewed) => this.renew(renewed));
  }

  /**
   * Accepts connections from now on. Resolves with the address, which contains the chosen port if `port` was 0. Rejects
   * when the port is in use, or the transport is closed.
   */
  listen(place: Place): Promise<Place> {
    return this.#callers.listen(place);
  }

  /** Accepts a connection from another thread of this process. */
  accept(port: MessagePort): void {
    void this.#callers.receive(new PortSocket(port), ownProcess);
  }

  /**
   * Keeps a connection to this address open from now on. Only one of two ends may dial the other, because a new connection
   * replaces the present one.
   *
   * @param longestPauseMs the longest pause between two attempts; the last call counts
   */
  dial(place: Place, longestPauseMs = usualPauseMs): void {
    const name = showPlace(place);
    const present = this.#diallers.get(name);
    present?.limitPause(longestPauseMs);
    if (this.#closed || present !== undefined) return;
    const { endpoint, instance, gate } = this.#options;
    const dialler = new Dialler({
      place,
      openPort: () => this.#options.portTo?.(name),
      tls: () => this.#tls,
      hello: () => ({ endpoint, instance, about: gate.introduce(name) }),
      recognise: (welcome, socket) => askGate(() => gate.recognise(welcome, this.#trustedPeerOf(socket, "it"))),
      opened: (welcome, socket) => {
        // One endpoint answers at two addresses. The newest connection stays, because otherwise the two would replace
        // each other again and again.
        for (const [other, { answered }] of this.#diallers) {
          if (answered === welcome.endpoint && other !== name) this.#hangUp(other);
        }
        this.#open(socket, welcome.endpoint, `dialled ${name}`, {});
      },
      refused: (why) => this.#refused(name, why, place),
    });
    dialler.limitPause(longestPauseMs);
    this.#diallers.set(name, dialler);
    try {
      dialler.dial();
    } catch (invalidKeys) {
      this.#hangUp(name);
      throw invalidKeys;
    }
  }

  /**
   * Ends the attempts that `dial` began. If an endpoint has already answered at this address, its connection stays
   * until another one leads to the same endpoint.
   */
  giveUp(place: Place): void {
    const name = showPlace(place);
    if (this.#diallers.get(name)?.answered === undefined) this.#hangUp(name);
  }

  /** Ends the present connection to an endpoint. If this end has dialled it, it dials again. */
  disconnect(endpoint: Endpoint, why: string): void {
    this.#paths.get(endpoint)?.close(why);
  }

  /**
   * Uses these keys for new connections. Existing connections continue, unless their authority is no longer among the trusted ones.
   *
   * @throws Error for invalid keys; the present ones stay
   */
  renew(tls: TlsKeys): void {
    secureContextOf(tls);
    // OpenSSL accepts these, and then no connection would succeed.
    if (!tls.authority.includes("CERTIFICATE-----")) throw new Error("the authority contains no certificate");
    if (tls.certificate !== undefined && tls.key === undefined) throw new Error("the certificate has no key");
    const issuer = this.#trust.ownIssuer;
    this.#trust.renew(tls);
    this.#tls = tls;
    this.#callers.renew(tls);
    this.#closeUntrusted();
    // Before the old authority is removed, the nodes must see that no client needs it any more.
    if (roleOf(this.#options.endpoint) !== "client" || issuer === this.#trust.ownIssuer) return;
    for (const connection of this.#paths.values()) connection.close("this end has a certificate of another authority");
  }

  /** Refuses certificates with these keys from now on, and closes their connections. Each is the SHA-256 of a public key. */
  revoke(keys: Iterable<string>): void {
    this.#trust.revoke(keys);
    this.#closeUntrusted();
  }

  /** The present keys of this end. */
  get tls(): TlsKeys | undefined {
    return this.#tls;
  }

  /** The certificate of a connected endpoint; undefined if it has none. */
  certificateOf(endpoint: Endpoint): X509Certificate | undefined {
    return this.#paths.get(endpoint)?.chain[0];
  }

  send(to: Endpoint, frame: Uint8Array<ArrayBuffer>): boolean {
    const sizeBytes = frame.length;
    if (this.#paths.get(to)?.send(frame) !== true) {
      this.counters.droppedFrames += 1;
      return false;
    }
    this.counters.sentFrames += 1;
    this.counters.sentBytes += sizeBytes;
    this.#relieve(to, sizeBytes);
    return true;
  }

  /** Sends a text besides the frames. @returns false when that is not possible now */
  say(to: Endpoint, text: string): boolean {
    if (this.#paths.get(to)?.say(text) !== true) return false;
    this.#relieve(to, text.length);
    return true;
  }

  receive(take: TakeFrame): void {
    this.#take = take;
    for (const [frame, from] of this.#early.splice(0)) this.#deliver(take, frame, from);
  }

  /** The connected endpoints, each with the number of bytes that wait for it. */
  get connected(): ReadonlyMap<Endpoint, number> {
    return new Map(Array.from(this.#paths, ([endpoint, { waitingBytes }]) => [endpoint, waitingBytes]));
  }

  /** Undefined without a connection. */
  trafficWith(endpoint: Endpoint): PathTraffic | undefined {
    return this.#paths.get(endpoint)?.traffic;
  }

  /** Undefined without a connection. */
  progressOf(endpoint: Endpoint): PathProgress | undefined {
    return this.#paths.get(endpoint)?.progress;
  }

  isConnected(endpoint: Endpoint): boolean {
    return this.#paths.has(endpoint);
  }

  close(): void {
    this.#closed = true;
    clearInterval(this.#ticking);
    this.#ticking = undefined;
    this.#stopWatching?.();
    this.#callers.close();
    for (const dialler of this.#diallers.values()) dialler.close();
    this.#diallers.clear();
    for (const connection of [...this.#paths.values()]) connection.close("this end has closed");
    this.#paths.clear();
    this.#early.length = 0;
  }

  /**
   * Disconnects slow clients if too many bytes wait for clients. Each path has its own limit, but thousands of clients
   * could fill the memory together.
   */
  #relieve(to: Endpoint, sizeBytes: number): void {
    if (roleOf(to) !== "client") return;
    const { clientsBytes = manyClientsBytes, events } = this.#options;
    this.#uncountedBytes += sizeBytes;
    if (this.#uncountedBytes < clientsBytes / countedPart) return;
    this.#uncountedBytes = 0;
    const clients = [...this.#paths.values()].filter(({ endpoint }) => roleOf(endpoint) === "client");
    let heldBytes = clients.reduce((sum, { unsentBytes }) => sum + unsentBytes, 0);
    for (const client of clients.sort((one, other) => other.unsentBytes - one.unsentBytes)) {
      if (heldBytes <= clientsBytes) return;
      heldBytes -= client.unsentBytes;
      const why = `more than ${clientsBytes / 2 ** 20} MiB wait for slow clients, and this client is one of the slowest`;
      events?.hungUp?.(client.endpoint, why);
      client.close(why);
    }
  }

  #closeUntrusted(): void {
    const { isOwnRevoked } = this.#trust;
    for (const connection of this.#paths.values()) {
      const objection = this.#trust.objectionTo(connection.chain);
      if (isOwnRevoked) connection.close("the certificate of this end was revoked");
      else if (objection !== undefined) connection.close(`it has ${objection.shown}`);
    }
  }

  /** @throws Refused */
  #trustedPeerOf(socket: AnySocket, who: "it" | "the caller"): Peer {
    const chain = chainOf(socket);
    const objection = this.#trust.objectionTo(chain);
    const options = { reason: "identity", certificateFault: "invalid" } as const;
    if (objection !== undefined) throw new Refused(`${who} shows ${objection.shown}`, options);
    if (this.#trust.isOwnRevoked) {
      const end = who === "it" ? "the caller" : "the called node";
      throw new Refused(`the certificate of ${end} was revoked: give it a new key`, options);
    }
    if (socket instanceof PortSocket) return { certificate: undefined, address: ownProcess, isLocal: true };
    const { shown: unbelieved, fault: certificateFault } = unbelievedOf(socket) ?? {};
    return { certificate: chain[0], unbelieved, certificateFault, address: callerOf(socket) };
  }

  #hangUp(name: string): void {
    this.#diallers.get(name)?.close();
    this.#diallers.delete(name);
  }

  #open(socket: AnySocket, endpoint: Endpoint, instance: string, { frameBytes, pathBytes }: Partial<Admission>): void {
    if (this.#closed) {
      socket.destroy();
      return;
    }
    const before = this.#paths.get(endpoint);
    const connection = new Connection({
      socket,
      endpoint,
      instance,
      pathBytes: pathBytes ?? this.#pathBytes,
      frameBytes: frameBytes ?? limits.frameBytes,
      readBudget: roleOf(endpoint) === "client" && !(socket instanceof PortSocket) ? this.#readBudget : undefined,
      arrived: (frame, from) => {
        if (this.#take === undefined) this.#early.push([frame, from]);
        else this.#deliver(this.#take, frame, from);
      },
      receiving: (sinceMs) => this.#options.events?.receiving?.(endpoint, sinceMs),
      heard: (text, from) => {
        if (this.#paths.get(endpoint) === from) this.#options.events?.said?.(endpoint, text);
      },
      closed: (ended, why) => {
        if (this.#paths.get(endpoint) !== ended) return;
        this.#paths.delete(endpoint);
        this.#options.events?.closed?.(endpoint, why);
      },
    });
    this.#paths.set(endpoint, connection);
    before?.close("another connection replaced it");
    this.#options.events?.opened?.(endpoint);
  }

  #deliver(take: TakeFrame, frame: Uint8Array, from: Connection): void {
    if (this.#paths.get(from.endpoint) !== from) return;
    from.taken(frame.length);
    this.counters.receivedFrames += 1;
    this.counters.receivedBytes += frame.length;
    take(frame, from.endpoint);
  }

  #refused(place: string, why: Error, dialled?: Place): void {
    this.counters.refusedFrames += 1;
    this.#options.events?.refused?.(place, why, dialled);
  }
}
