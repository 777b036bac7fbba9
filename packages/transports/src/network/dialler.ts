/**
 * Keeps a connection to one address. If the connection fails or ends, it dials again after a pause that grows with each
 * attempt. The pause is partly random, so that many clients do not all return at the same moment.
 */
import { clearTimeout, setTimeout } from "node:timers";
import type { SecureContext } from "node:tls";
import type { MessagePort } from "node:worker_threads";
import type { Endpoint } from "../transport.ts";
import { explainDialled } from "./failures.ts";
import { hear, say } from "./greeting.ts";
import { readWelcome, Refused, wireVersions, type Hello, type Welcome } from "./hello.ts";
import { PortSocket, type AnySocket } from "./port-socket.ts";
import { dialSocket, secureContextOf, type Place, type TlsKeys } from "./sockets.ts";

export interface DiallerOptions {
  readonly place: Place;
  /** Opens a port in place of a socket, if the address leads to this process. */
  readonly openPort: () => Promise<MessagePort> | undefined;
  readonly tls: () => TlsKeys | undefined;
  readonly hello: () => Omit<Hello, "synod">;
  /** @throws Refused */
  readonly recognise: (welcome: Welcome, socket: AnySocket) => void;
  readonly opened: (welcome: Welcome, socket: AnySocket) => void;
  readonly refused: (why: Error) => void;
}

/**
 * The pause between two attempts in milliseconds: it begins with the first value, doubles each time, and ends at the
 * second.
 */
const firstPauseMs = 20;
export const usualPauseMs = 1000;
/** An attempt without an answer is repeated after this many milliseconds. */
const answerMs = 5000;
/** The node requires TLS and closes the connection, but cannot explain why without TLS. */
const silentToPlain = "it closed the connection at once: if it requires TLS, use certificates instead of tls: plain";

export class Dialler {
  /** The endpoint that last answered at this address. */
  answered: Endpoint | undefined;
  readonly #options: DiallerOptions;
  #closed = false;
  /** Ends the present attempt to connect. */
  #attempt: AbortController | undefined;
  #socket: AnySocket | undefined;
  #pause: NodeJS.Timeout | undefined;
  #pauseMs = firstPauseMs;
  #longestPauseMs = usualPauseMs;

  constructor(options: DiallerOptions) {
    this.#options = options;
  }

  /** Sets the longest pause between two attempts. A longer pause that has already begun is shortened. */
  limitPause(longestMs: number): void {
    this.#longestPauseMs = longestMs;
    if (this.#pauseMs <= longestMs) return;
    this.#pauseMs = longestMs;
    if (this.#closed || this.#pause === undefined) return;
    clearTimeout(this.#pause);
    this.#dialLater();
  }

  /** @throws Error of OpenSSL when the keys are invalid */
  dial(): void {
    if (this.#closed) return;
    this.#pause = undefined;
    const tls = this.#options.tls();
    void this.#dial(tls === undefined ? undefined : secureContextOf(tls));
  }

  close(): void {
    this.#closed = true;
    this.#attempt?.abort();
    clearTimeout(this.#pause);
    this.#socket?.destroy();
  }

  async #dial(secureContext: SecureContext | undefined): Promise<void> {
    const { place, openPort, refused } = this.#options;
    const attempt = (this.#attempt = new AbortController());
    const timer = setTimeout(() => attempt.abort(new Error("no answer")), answerMs);
    let failure: Error | undefined;
    const over = (): void => {
      if (this.#closed) return;
      if (failure !== undefined) refused(explainDialled(failure));
      this.#dialLater();
    };
    try {
      const port = openPort();
      const { signal } = attempt;
      const socket = port === undefined ? await dialSocket(place, secureContext, signal) : new PortSocket(await port);
      if (this.#closed) return void socket.destroy();
      this.#socket = socket;
      socket.on("error", (error) => (failure = error)).on("close", over);
      void this.#greet(socket);
    } catch (cause) {
      failure = cause instanceof Error ? cause : new Error(String(cause));
      over();
    } finally {
      clearTimeout(timer);
    }
  }

  async #greet(socket: AnySocket): Promise<void> {
    const { tls, hello, recognise, opened, refused } = this.#options;
    try {
      say(socket, { synod: wireVersions, ...hello() });
      const welcome = readWelcome(
        await hear(socket, answerMs, tls() === undefined ? silentToPlain : "it closed the connection at once"),
      );
      this.answered = welcome.endpoint;
      recognise(welcome, socket);
      if (socket.destroyed) return;
      this.#pauseMs = firstPauseMs;
      opened(welcome, socket);
    } catch (failure) {
      if (!(failure instanceof Refused)) throw failure;
      if (!this.#closed) refused(failure);
      socket.destroy();
    }
  }

  #dialLater(): void {
    this.#pause = setTimeout(() => this.dial(), this.#pauseMs * (0.5 + Math.random()));
    this.#pauseMs = Math.min(2 * this.#pauseMs, this.#longestPauseMs);
  }
}
