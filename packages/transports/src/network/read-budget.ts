/**
 * Limits the bytes of large frames that a node reads from all clients in one turn of the event loop. Node reads every socket that
 * has data before it runs a timer, so hundreds of large requests would delay the leader's heartbeats until another node takes over.
 */
import type { Readable } from "node:stream";
import { setImmediate } from "node:timers";

const turnBytes = 2 * 1024 * 1024;
/** A full record of TLS. Smaller chunks do not count, so that a small request never waits behind those of other connections. */
const largeChunkBytes = 16 * 1024;

export class ReadBudget {
  #readBytes = 0;
  #isScheduled = false;
  readonly #paused: Readable[] = [];

  /** Counts a chunk that ends within a frame. Above the limit, the socket is paused, and TCP holds the sender back. */
  spend(socket: Readable, sizeBytes: number): void {
    if (sizeBytes < largeChunkBytes) return;
    this.#readBytes += sizeBytes;
    if (this.#readBytes > turnBytes) this.#paused.push(socket.pause());
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#readBytes = 0;
      // One socket can use up a turn.
      this.#paused.shift()?.resume();
      if (this.#paused.length > 0) this.#schedule();
    });
  }
}
