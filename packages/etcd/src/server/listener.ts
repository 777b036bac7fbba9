/**
 * Serves gRPC and HTTP/1.1 on one port, with or without TLS. The first bytes of a connection show which one it uses.
 */
import { listeningOptions } from "@synod/transports/internal/network";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer as createNetServer, type AddressInfo, type Server, type Socket } from "node:net";
import type { Duplex } from "node:stream";
import { clearInterval, setInterval, setTimeout } from "node:timers";
import { setTimeout as wait } from "node:timers/promises";
import { createServer as createTlsServer, Server as TlsServer, type TlsOptions, type TLSSocket } from "node:tls";
import { Http2Connection } from "../http2/connection.ts";
import { mostHeaderBytes as maxHeaderSize } from "../http2/headers.ts";
import type { Http2Stream } from "../http2/stream.ts";
import { unpooled } from "../unpooled.ts";
import { isAwaited } from "./http.ts";

/** Whether a connection stays open, closes after the calls that have begun, or closes at once. */
export type Verdict = "keep" | "drain" | "close";

export interface Judge {
  /** Called during the TLS handshake, possibly several times. */
  handshaking(socket: TLSSocket): void;
  /** Called when a connection opens, and again at each `review`. */
  verdictOn(socket: Socket): Verdict;
}

export interface ListenerOptions {
  readonly host: string;
  readonly port: number;
  /** Without it, the port does not use TLS. */
  readonly tls?: TlsOptions | undefined;
  readonly judge?: Judge | undefined;
  /** How many connections may come from one IP address. Further ones are closed at once. */
  readonly maxConnections?: number;
  readonly onStream: (stream: Http2Stream) => void;
  readonly onRequest: (request: IncomingMessage, response: ServerResponse) => void;
}

/** The first bytes of an HTTP/2 connection. */
const preface = "PRI * HTTP/2.0";

/**
 * How often the server checks whether a client still exists, in milliseconds. This also keeps proxies from closing idle
 * connections.
 */
const pingMs = 30_000;

/** How long a new connection may be silent, in milliseconds. */
const silentMs = 60_000;

/** How long a server that closes waits for the answers to calls, in milliseconds. */
const graceMs = 2000;

/** A connection that drains takes calls for this long, and closes when they are answered. */
const drainMs = 2000;
/** After this time it closes, even with unanswered calls. */
const maxDrainMs = 10_000;

/** It is high because many clients may be behind one proxy. */
const defaultMaxConnections = 10_000;

/** How many requests of an HTTP/1.1 connection may be unanswered (pipelining). One more closes the connection. */
const maxPipelined = 128;

export class Listener {
  port = 0;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  /** The TCP connections, including those whose TLS handshake is not complete. */
  readonly #accepted = new Set<Socket>();
  readonly #connections = new Map<Socket, Http2Connection>();
  readonly #draining = new WeakSet<Socket>();
  /** The answers of each HTTP/1.1 connection that are not yet sent, in the order of the requests. */
  readonly #responses = new Map<Socket, Set<ServerResponse>>();
  /** The number of connections from each address. */
  readonly #counts = new Map<string | undefined, number>();
  readonly #pinging: ReturnType<typeof setInterval>;
  readonly #judge: (socket: Socket) => Verdict;

  private constructor(options: ListenerOptions) {
    this.#judge = (socket) => options.judge?.verdictOn(socket) ?? "keep";
    // An import would also load the module's WebSocket client, which takes 6 MB in each thread.
    const http = process.getBuiltinModule("node:http").createServer({ maxHeaderSize }, (request, response) => {
      const { socket } = request;
      const responses = this.#responses.get(socket) ?? new Set();
      if (responses.size >= maxPipelined) socket.destroy();
      if (socket.destroyed) return;
      this.#responses.set(socket, responses.add(response));
      response.once("close", () => responses.delete(response));
      if (this.#draining.has(socket)) response.setHeader("connection", "close");
      options.onRequest(request, response);
    });
    // As in etcd, an idle connection stays open. Otherwise, a request that is sent just when the connection closes would
    // fail, and clients do not repeat a POST request. The keep-alive of TCP finds clients that have disappeared.
    http.keepAliveTimeout = 0;
    http.on("clientError", (_, socket) => socket.destroy());
    const onSocket = (socket: Socket): void => {
      if (this.#judge(socket) !== "keep") return void socket.destroy();
      this.#sockets.add(socket);
      socket.on("close", () => {
        this.#sockets.delete(socket);
        // Node does not close an answer that waits for an earlier one, so its call would never end.
        for (const response of this.#responses.get(socket) ?? []) {
          if (response.socket === null) response.destroy().emit("close");
        }
        this.#responses.delete(socket);
      });
      socket.on("error", () => undefined);
      socket.setNoDelay(true);
      socket.setKeepAlive(true, pingMs);
      socket.setTimeout(silentMs, () => socket.destroy());
      sniff(socket, (isHttp2) => {
        socket.setTimeout(0);
        if (isHttp2) this.#serve(new Http2Connection(socket, options.onStream));
        else http.emit("connection", socket);
      });
    };
    const { tls } = options;
    this.#server =
      tls === undefined
        ? createNetServer(onSocket)
        : createTlsServer({ ...tls, ALPNProtocols: ["h2", "http/1.1"] }, onSocket);
    const { maxConnections = defaultMaxConnections } = options;
    this.#server.on("connection", (socket) => this.#count(socket, maxConnections));
    const { judge } = options;
    if (judge !== undefined) this.#server.on("keylog", (_, socket: TLSSocket) => judge.handshaking(socket));
    // Node only reports that a handshake takes too long.
    this.#server.on("tlsClientError", (_, socket: TLSSocket) => socket.destroy());
    this.#pinging = setInterval(() => this.#ping(), pingMs);
    this.#pinging.unref();
  }

  /** Rejects with the error of the operating system when the address cannot be used. */
  static async open(options: ListenerOptions): Promise<Listener> {
    const listener = new Listener(options);
    try {
      await new Promise<void>((resolve, reject) => {
        listener.#server.once("error", reject);
        listener.#server.listen(listeningOptions(options), () => resolve());
      });
    } catch (failure) {
      await listener.close();
      throw failure;
    }
    listener.port = (listener.#server.address() as AddressInfo).port;
    listener.#server.removeAllListeners("error");
    listener.#server.on("error", () => undefined);
    return listener;
  }

  /** Uses other certificates for new connections. @throws Error without TLS, or for invalid keys */
  renew(tls: TlsOptions): void {
    if (!(this.#server instanceof TlsServer)) throw new Error("the server was started without TLS");
    this.#server.setSecureContext(tls);
  }

  /** Closes the connections that the judge no longer accepts. */
  review(): void {
    for (const socket of this.#sockets) {
      const verdict = this.#judge(socket);
      if (verdict === "close") socket.destroy();
      else if (verdict === "drain" && !this.#draining.has(socket)) this.#drain(socket);
    }
  }

  /**
   * Closes the port and all connections. Calls that have already arrived are answered if they are quick.
   *
   * @param endWaits then ends the calls that must clean up, and returns whether there are any. They get the same time again.
   */
  async close(endWaits?: () => boolean): Promise<void> {
    clearInterval(this.#pinging);
    const closed = new Promise((resolve) => this.#server.close(resolve));
    const leaving = new Set<Socket>();
    for (const connection of this.#connections.values()) {
      leaving.add(connection.socket);
      void connection.announceEnd().then(() => connection.leave());
    }
    for (const [socket, responses] of this.#responses) {
      const response = [...responses].at(-1);
      if (response === undefined || !isAwaited(response)) continue;
      leaving.add(socket);
      if (!response.headersSent) response.setHeader("connection", "close");
      response.once("close", () => socket.destroySoon());
    }
    for (const socket of this.#sockets) if (!leaving.has(socket)) socket.destroy();
    const grace = () => Promise.race([closed, wait(graceMs, undefined, { ref: false })]);
    await grace();
    if (endWaits?.() === true) await grace();
    for (const socket of [...this.#sockets, ...this.#accepted]) socket.destroy();
    await closed;
  }

  /** The socket stays open for a while, because a call that the client sends just then would fail on a closed one. */
  #drain(socket: Socket): void {
    this.#draining.add(socket);
    void this.#connections.get(socket)?.announceEnd();
    setTimeout(() => void this.#connections.get(socket)?.leave(), drainMs).unref();
    setTimeout(() => socket.destroy(), maxDrainMs).unref();
  }

  #count(socket: Socket, max: number): void {
    const { remoteAddress: address } = socket;
    const count = this.#counts.get(address) ?? 0;
    if (count >= max) return void socket.destroy();
    this.#counts.set(address, count + 1);
    this.#accepted.add(socket);
    socket.once("close", () => {
      this.#accepted.delete(socket);
      const left = (this.#counts.get(address) ?? 0) - 1;
      if (left > 0) this.#counts.set(address, left);
      else this.#counts.delete(address);
    });
  }

  #serve(connection: Http2Connection): void {
    this.#connections.set(connection.socket, connection);
    connection.socket.on("close", () => this.#connections.delete(connection.socket));
  }

  #ping(): void {
    for (const connection of this.#connections.values()) if (!connection.ping()) connection.socket.destroy();
  }
}

/** Waits until the first bytes of a connection show its protocol, and then puts them back. */
export function sniff(socket: Duplex, decide: (isHttp2: boolean) => void): void {
  let begun: Buffer = Buffer.alloc(0);
  const look = (): void => {
    begun = Buffer.concat([begun, (socket.read() as Buffer | null) ?? Buffer.alloc(0)]);
    const said = begun.toString("latin1", 0, preface.length);
    if (said.length < preface.length && preface.startsWith(said)) return void socket.once("readable", look);
    // If bytes were put back earlier, the socket would report them again and again, and nothing else could run.
    socket.unshift(unpooled(begun));
    decide(said === preface);
  };
  look();
}
