/**
 * The common part of all clients in the cluster's own process, which connects them to the threads through message ports. Each
 * kind of client adds a `ClientRole`: a session or a list of calls.
 */
import { idleTickMs, rareTickMs, realTime, type Time } from "@synod/calls/internal";
import { Host, type HostedActor } from "@synod/driver";
import { addressOf, tickMilliseconds, type Address, type Layout } from "@synod/protocol";
import type { Endpoint } from "@synod/transports";
import { MessagePortTransport, type PathEnd } from "@synod/transports/message-port";
import { newCodec } from "@synod/wire";
import { setImmediate } from "node:timers";
import { signalClose } from "./close-signal.ts";

/** The members of a host that a client uses. */
export type ClientHost<Message> = Pick<Host<Message>, "attach" | "detach" | "send" | "wake" | "counters">;

export interface ClientPlace {
  /** The number of this client, which no other client has. */
  readonly client: number;
  /** The layout of the protocol's messages. */
  readonly layout: readonly Layout[];
  /** Returns the endpoint of an address. */
  readonly route: (address: Address) => Endpoint;
  /**
   * The host that carries the client's messages and is shared with other clients; by default, a separate host with
   * message ports.
   */
  readonly host?: ClientHost<{ readonly kind: string }>;
  /** By default, real time. */
  readonly time?: Time;
  /** Called when this client has closed. */
  readonly closed: () => void;
}

/** A client as its cluster sees it. */
export interface AttachedClient {
  readonly endpoint: Endpoint;
  /** The number of messages that it has sent. */
  readonly sentMessages: number;
  /** @param path the path to the cluster; undefined for a shared host, which already has one */
  connect(endpoint: Endpoint, path?: PathEnd): void;
  disconnect(endpoint: Endpoint): void;
  /** The paths to the cluster are open, so waiting calls are sent. */
  start(): void;
  /** Fails unanswered calls, and informs the cluster that the client leaves. A second call does nothing. */
  close(): void;
  /** Closes immediately without informing the cluster, because the cluster is about to end. */
  leave(): void;
}

/** The part of a client that depends on the protocol. It receives messages, and decides what to send. */
export interface ClientRole<Message> extends HostedActor<Message> {
  /** Called when the paths to the cluster are open. */
  start(): void;
  /** @param readUntil all messages that had arrived by this time have been read; by default, the present time */
  tick(readUntil?: number): void;
  /**
   * Fails unanswered calls, and ends the data that the cluster stores for this client. Calls `left` when that is done
   * or has taken too long.
   */
  close(left: () => void): void;
}

/** The functions that the protocol part may use. */
export interface ClientContext<Message> {
  readonly client: number;
  readonly send: (to: Address, message: Message) => void;
  /** Requests a turn soon. Calls made until then are sent together. */
  readonly wake: () => void;
  /** A clock in milliseconds that never goes back. */
  readonly now: () => number;
  /**
   * Sets whether ticks are needed. They are not needed while no call waits, and rare ones are enough while nothing is due
   * before the next one. Still fewer are needed while only long polls wait.
   */
  readonly ticking: (needed: boolean, areRareEnough?: boolean, isIdle?: boolean) => void;
  /** Runs something again and again, until the function that it returns is called. */
  readonly every: Time["every"];
}

/** @typeParam Message the messages that this client sends and understands; it ignores others */
export abstract class ClientBase<Message extends { readonly kind: string }> implements AttachedClient {
  /** The endpoint of this client. */
  readonly endpoint: Endpoint;
  protected readonly context: ClientContext<Message>;
  /** Undefined if the host is shared, because the owner of the host has the paths. */
  readonly #transport: MessagePortTransport | undefined;
  readonly #host: ClientHost<Message>;
  readonly #hearsOfClose: () => void;
  #role: ClientRole<Message> | undefined;
  readonly #time: Time;
  /** The time between the ticks that are needed, in milliseconds; undefined when none is needed. */
  #neededMs: number | undefined;
  #ticking: { readonly milliseconds: number; readonly stop: () => void } | undefined;
  #closed = false;
  #left = false;

  constructor({ client, layout, route, closed, host, time = realTime }: ClientPlace) {
    this.#time = time;
    this.#hearsOfClose = closed;
    this.endpoint = addressOf("client", client);
    if (host === undefined) {
      this.#transport = new MessagePortTransport();
      this.#host = new Host<Message>({
        transport: this.#transport,
        codec: newCodec<Message>(layout),
        group: 0,
        checksum: false,
        lends: true,
        route,
        later: (turn) => void setImmediate(turn),
      });
    }
    // The codec of the cluster's layout knows the messages of this client, so the host may be shared.
    else this.#host = host as unknown as ClientHost<Message>;
    this.context = {
      client,
      send: this.#host.send.bind(this.#host, this.endpoint),
      wake: this.#host.wake.bind(this.#host, this.endpoint),
      now: time.now,
      ticking: this.#tick.bind(this),
      every: time.every,
    };
  }

  get sentMessages(): number {
    return this.#host.counters.sentMessages;
  }

  connect(endpoint: Endpoint, path?: PathEnd): void {
    if (path !== undefined) this.#transport?.connect(endpoint, path);
  }

  disconnect(endpoint: Endpoint): void {
    this.#transport?.disconnect(endpoint);
  }

  start(): void {
    this.#role?.start();
  }

  get isClosed(): boolean {
    return this.#closed || this.#left;
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    signalClose(this);
    if (this.#role === undefined) this.leave();
    // The client leaves after its last messages.
    else this.#role.close(() => void setImmediate(() => this.leave()));
  }

  leave(): void {
    if (this.#left) return;
    this.#left = true;
    signalClose(this);
    this.#endTicks();
    this.#host.detach(this.endpoint);
    this.#transport?.close();
    this.#hearsOfClose();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** Passes arriving messages to `role` from now on. The role starts and closes with this client. */
  protected attach<Role extends ClientRole<Message>>(role: Role): Role {
    this.#role = role;
    this.#host.attach(this.endpoint, role);
    return role;
  }

  #beat(readUntil?: number): void {
    if (this.#neededMs !== undefined) {
      this.#role?.tick(readUntil);
      if (this.#role?.busy === true) this.context.wake();
    }
    // The tick may have been the last one that was needed.
    if (this.#neededMs !== this.#ticking?.milliseconds) this.#startTicks();
  }

  /**
   * A timer that is no longer needed, or runs too often, ends at its next run. Otherwise each call would start and stop
   * a timer.
   */
  #tick(needed: boolean, areRareEnough = false, isIdle = false): void {
    const rareMs = isIdle ? idleTickMs : rareTickMs;
    this.#neededMs = needed ? (areRareEnough ? rareMs : tickMilliseconds) : undefined;
    if (needed && (this.#neededMs ?? 0) < (this.#ticking?.milliseconds ?? Infinity)) this.#startTicks();
  }

  #startTicks(): void {
    this.#endTicks();
    const milliseconds = this.#neededMs;
    if (milliseconds === undefined) return;
    this.#ticking = { milliseconds, stop: this.#time.every(milliseconds, (readUntil) => this.#beat(readUntil)) };
  }

  #endTicks(): void {
    this.#ticking?.stop();
    this.#ticking = undefined;
  }
}
