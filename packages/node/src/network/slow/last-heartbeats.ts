/**
 * Heartbeats share a connection with values. On a slow one they wait behind a large value, and a working leader would be replaced. So
 * while bytes of the leader arrive, the roles of this node get its last heartbeat again, and answer it. That is safe, because the
 * protocol tolerates a network that delays and duplicates messages (*Paxos Made Simple* §2.1).
 */
import { addressOf, nodeOf, tickMilliseconds, timing, type Address, type Ballot } from "@synod/protocol";
import type { Heartbeat, Message } from "@synod/protocol/internal/multi";

/** Longer than the time between the heartbeats of a busy leader, and shorter than the election timeout. */
const repeatMs = 2 * timing.heartbeatTicks * tickMilliseconds;
/**
 * A leader that completes no message in this time is replaced, because calls have passed their deadline by then. Only its own
 * connections may be slow, or its proposer may have failed while its learner sends a snapshot.
 */
const maxSilenceMs = 5000;

interface Last {
  readonly heartbeat: Heartbeat;
  /** When this heartbeat, or a later Accept, arrived. */
  heardAt: number;
  deliveredAt: number;
}

export class LastHeartbeats {
  readonly #node: number;
  readonly #deliver: (from: Address, to: Address, heartbeat: Heartbeat) => void;
  readonly #now: () => number;
  readonly #byNode = new Map<number, Last>();

  constructor(node: number, deliver: (from: Address, to: Address, heartbeat: Heartbeat) => void, now: () => number) {
    this.#node = node;
    this.#deliver = deliver;
    this.#now = now;
  }

  /** A message of another node has arrived. */
  hear(from: Address, message: Message): void {
    if (message.kind === "Accept") this.#hearAccept(nodeOf(from));
    // A node that probes, or that names a successor, does not lead any more.
    else if (message.kind === "Probe" || message.kind === "TakeOver") this.#byNode.delete(nodeOf(from));
    else if (message.kind === "Prepare") this.#hearPrepare(message.ballot);
    // Round 0 gets no answer.
    else if (message.kind === "Heartbeat" && message.round > 0) {
      const now = this.#now();
      this.#byNode.set(nodeOf(from), { heartbeat: message, heardAt: now, deliveredAt: now });
    }
  }

  /** A repeated heartbeat would renew the lease of the earlier leader, for which the new one waits. */
  #hearPrepare(ballot: Ballot): void {
    for (const [node, { heartbeat }] of this.#byNode) if (heartbeat.ballot < ballot) this.#byNode.delete(node);
  }

  #hearAccept(node: number): void {
    const last = this.#byNode.get(node);
    if (last === undefined) return;
    last.heardAt = this.#now();
    this.repeat(node);
  }

  /** Bytes of this node have arrived. Repeats its heartbeat if the next one is late. */
  repeat(node: number): void {
    const last = this.#byNode.get(node);
    const now = this.#now();
    if (last === undefined || now < last.deliveredAt + repeatMs || now > last.heardAt + maxSilenceMs) return;
    last.deliveredAt = now;
    for (const role of ["acceptor", "proposer"] as const)
      this.#deliver(addressOf("proposer", node), addressOf(role, this.#node), last.heartbeat);
  }
}
