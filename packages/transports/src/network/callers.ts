/** Listens for other ends, reads their greetings, and admits or refuses them. */
import { roleOf } from "@synod/protocol";
import { once } from "node:events";
import type { Server } from "node:net";
import { clearTimeout, setTimeout } from "node:timers";
import { Server as TlsServer } from "node:tls";
import type { Endpoint } from "../transport.ts";
import { askGate, type Admission } from "./gate.ts";
import { hear, say } from "./greeting.ts";
import { readHello, refusalOf, Refused, settleVersion, type Hello } from "./hello.ts";
import type { AnySocket } from "./port-socket.ts";
import { contextOptionsOf, listeningOptions, newListener, secureContextOf } from "./sockets.ts";
import type { Place, TlsKeys } from "./sockets.ts";

export interface CallersOptions {
  readonly endpoint: Endpoint;
  readonly instance: string;
  /** The limit for open connections of clients, and for callers that have not introduced themselves yet. */
  readonly connections: number;
  readonly tls: () => TlsKeys | undefined;
  readonly connected: ReadonlyMap<Endpoint, unknown>;
  /** @throws Refused, whose message is sent to the caller */
  readonly admit: (hello: Hello, socket: AnySocket) => Admission;
  readonly opened: (hello: Hello, socket: AnySocket, admission: Admission) => void;
  readonly refused: (place: string, why: Error) => void;
}

/** A caller that has not introduced itself after this many milliseconds is disconnected. */
const helloMs = 5000;

export class Callers {
  readonly #options: CallersOptions;
  readonly #listeners = new Set<Server>();
  /** Sockets whose other end has not introduced itself yet. */
  readonly #strangers = new Set<AnySocket>();
  readonly #closing = new AbortController();

  constructor(options: CallersOptions) {
    this.#options = options;
  }

  async listen({ host, port }: Place): Promise<Place> {
    const { refused } = this.#options;
    const { signal } = this.#closing;
    const tls = this.#options.tls();
    // Invalid lists must be reported here, and not when somebody calls.
    if (tls !== undefined) secureContextOf(tls);
    const listener = newListener(tls, helloMs, {
      arrived: (socket, caller) => void this.receive(socket, caller),
      // A failed handshake is reported, but is not an error of this end.
      failed: refused,
    });
    this.#listeners.add(listener);
    let isListening = false;
    // An error may also come after a close has ended the wait below.
    listener.on("error", (failure) => isListening && refused("somebody", failure));
    try {
      await once(listener.listen(listeningOptions({ host, port })), "listening", { signal });
    } catch (failure) {
      this.#listeners.delete(listener.close());
      throw signal.aborted ? new Error("the transport is closed, and cannot listen") : failure;
    }
    isListening = true;
    const bound = listener.address();
    return { host, port: typeof bound === "object" && bound !== null ? bound.port : port };
  }

  /** Handles a new connection from outside. */
  async receive(socket: AnySocket, place: string): Promise<void> {
    socket.on("error", () => socket.destroy());
    const { endpoint, instance, connections, connected, admit, opened, refused } = this.#options;
    const busy = new Refused(`there are ${connections} connections already`, { reason: "busy" });
    if (this.#strangers.size >= connections) {
      refused(place, busy);
      socket.destroy();
      return;
    }
    this.#strangers.add(socket);
    try {
      const hello = readHello(await hear(socket, helloMs, "it closed the connection before it introduced itself"));
      const version = settleVersion(hello.synod);
      if (hello.instance === instance) {
        throw new Refused("this address now belongs to the calling node itself", { reason: "elsewhere" });
      }
      // The limit does not apply to nodes, because without them nothing is chosen.
      const isGuest = roleOf(hello.endpoint) === "client" && !connected.has(hello.endpoint);
      if (isGuest && connected.size >= connections) throw busy;
      const admission = askGate(() => admit(hello, socket));
      say(socket, { synod: version, endpoint, about: admission.about });
      opened(hello, socket, admission);
    } catch (failure) {
      if (!(failure instanceof Refused)) throw failure;
      refused(place, failure);
      say(socket, refusalOf(failure));
      turnAway(socket);
    } finally {
      this.#strangers.delete(socket);
    }
  }

  /** Shows these keys to new callers. */
  renew(tls: TlsKeys): void {
    for (const listener of this.#listeners)
      if (listener instanceof TlsServer) listener.setSecureContext(contextOptionsOf(tls));
  }

  close(): void {
    this.#closing.abort();
    for (const listener of this.#listeners) listener.close();
    for (const socket of this.#strangers) socket.destroy();
  }
}

/**
 * Ends a connection after the other end has received the reason, or after a time limit. Further messages from it are
 * ignored.
 */
function turnAway(socket: AnySocket): void {
  const patience = setTimeout(() => socket.destroy(), helloMs).unref();
  socket.once("close", () => clearTimeout(patience));
  socket.resume().end();
}
