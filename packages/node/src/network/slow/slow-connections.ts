/**
 * Keeps `multi` and `cheap` working when a value takes longer from one node to another than the timeouts of the roles.
 * The roles know nothing of it: to them, the network has duplicated or lost a message, as it does in the simulator.
 */
import type { Host } from "@synod/driver";
import { nodeOf, roleOf, type Address, type AnyMessage } from "@synod/protocol";
import type { Message } from "@synod/protocol/multi";
import type { Endpoint } from "@synod/transports";
import { networkEndpointOf, type PathProgress } from "@synod/transports/internal/network";
import { performance } from "node:perf_hooks";
import * as nodeTimers from "node:timers";
import { keyOfLarge, LargeMessages } from "./large-messages.ts";
import { LastHeartbeats } from "./last-heartbeats.ts";
import { TcpPauses, type Timers } from "./tcp-pauses.ts";

export type RoleHost = Pick<Host<AnyMessage>, "send" | "flush">;

export class SlowConnections {
  readonly #host: RoleHost;
  readonly #progressOf: (endpoint: Endpoint) => PathProgress | undefined;
  readonly #heartbeats: LastHeartbeats;
  readonly #large = new LargeMessages();
  readonly #pauses: TcpPauses;
  /** The ballot of the last large Accept to each node. */
  readonly #ballots = new Map<Endpoint, number>();

  constructor(
    node: number,
    host: RoleHost,
    progressOf: (endpoint: Endpoint) => PathProgress | undefined,
    timers: Timers = nodeTimers,
  ) {
    this.#host = host;
    this.#progressOf = progressOf;
    this.#heartbeats = new LastHeartbeats(node, host.send, () => performance.now());
    this.#pauses = new TcpPauses(timers, (endpoint) => {
      const isOpen = progressOf(endpoint) !== undefined;
      if (isOpen) this.#heartbeats.repeat(nodeOf(endpoint));
    });
  }

  /** Whether a message for another process should be dropped. */
  readonly drops = (to: Address, any: AnyMessage): boolean => {
    const message = any as Message;
    const key = keyOfLarge(to, message);
    if (key === undefined) return false;
    const endpoint = networkEndpointOf(to);
    if (message.kind === "Accept" && this.#ballots.get(endpoint) !== message.ballot) {
      this.#ballots.set(endpoint, message.ballot);
      // The first heartbeat of a leader must arrive before its first large value, so that it can be repeated.
      this.#host.flush();
    }
    const progress = this.#progressOf(endpoint);
    return progress !== undefined && !this.#large.add(endpoint, key, progress);
  };

  /** A message of another node has arrived. */
  hear(from: Address, message: AnyMessage): void {
    this.#heartbeats.hear(from, message as Message);
  }

  /** A part of a frame has arrived. Its first part came `sinceMs` ago. */
  receiving(endpoint: Endpoint, sinceMs: number): void {
    if (roleOf(endpoint) === "client") return;
    this.#heartbeats.repeat(nodeOf(endpoint));
    this.#pauses.receiving(endpoint, sinceMs);
  }

  /** A new connection begins. */
  opened(endpoint: Endpoint): void {
    this.#large.forget(endpoint);
  }
}
