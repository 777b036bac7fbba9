/**
 * Limits the large frames that a node begins to read from all clients in one turn of the event loop. Node reads every socket that
 * has data before it runs a timer, so hundreds of large requests would delay the leader's heartbeats until another node takes over.
 */
import type { Readable } from "node:stream";
import { setImmediate } from "node:timers";

const turnBytes = 2 * 1024 * 1024;
/** A rest of this size takes one read, and never waits. */
const smallRestBytes = 64 * 1024;

export class ReadBudget {
  #spentBytes = 0;
  /** The paused sockets, beginning with the oldest, and the bytes that their frames lack. */
  readonly #paused = new Map<Readable, number>();

  /** A frame has begun. Above the limit, its socket is paused, and TCP holds the sender back. */
  spend(socket: Readable, missingBytes: number): void {
    if (missingBytes <= smallRestBytes) return;
    if (this.#spentBytes < turnBytes) this.#count(missingBytes);
    else this.#paused.set(socket.pause(), missingBytes);
  }

  #count(sizeBytes: number): void {
    if (this.#spentBytes === 0) setImmediate(() => this.#beginTurn());
    this.#spentBytes += sizeBytes;
  }

  /** Paused sockets get the new budget first, so that no later frame passes them. */
  #beginTurn(): void {
    this.#spentBytes = 0;
    for (const [socket, missingBytes] of this.#paused) {
      if (this.#spentBytes >= turnBytes) return;
      this.#paused.delete(socket);
      this.#count(missingBytes);
      socket.resume();
    }
  }
}
