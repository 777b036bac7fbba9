/**
 * Reads that have nothing new to report yet. Each waits until a command writes a part of the state that it asks about.
 * If the client repeats the read, it gets an answer at once, and so knows that the replica still works.
 */
import { limits, type Address } from "@synod/protocol";

export interface WaitingRead {
  readonly client: Address;
  /** The number that the client has given to the read. */
  readonly sequence: number;
  readonly query: Uint8Array;
  /** The read waits for writes to parts of the state whose names begin with one of these. */
  readonly parts: readonly string[];
  /** How often the read has run without anything new. */
  readonly runs: number;
  /** Whether it has news, and will run later. It then counts as a read that has waited, but must skip no slot. */
  readonly isPostponed?: boolean;
}

/**
 * A read that has run this often is answered, although it has nothing new. A client that still needs it asks again. Without this
 * limit, the read of a client that has gone would run after every write for ever.
 */
export const maxRuns = 16;

/**
 * Follows the name of a part if a read waits only for this part. The names of parts consist of bytes, so they do not
 * contain this character.
 */
export const wholeName = "\u0100";

/** The limit for the queries of all waiting reads. */
const mostBytes = 16 * 1024 * 1024;

/** Running a read costs at least as much as this many look-ups, and reading this many bytes of a name about as much as one. */
const lookUpsPerRead = 32;
const bytesPerLookUp = 256;

export class WaitingReads {
  /** The reads by client and sequence, beginning with the oldest. */
  readonly #reads = new Map<string, WaitingRead>();
  /** The reads by the beginnings of the names for which they wait. */
  readonly #byPart = new Map<string, Set<WaitingRead>>();
  /** The lengths of these beginnings, and how many there are of each length. */
  readonly #lengths = new Map<number, number>();
  #sizeBytes = 0;
  /** The number of waiting reads. */
  size = 0;

  /** Adds a read. Above the limits, the oldest reads are forgotten, and their clients repeat them. */
  add(read: WaitingRead): void {
    this.take(read);
    this.#reads.set(nameOf(read), read);
    this.#sizeBytes += read.query.length;
    this.size = this.#reads.size;
    while (this.#reads.size > limits.pendingReads || this.#sizeBytes > mostBytes) {
      const [oldest = read] = this.#reads.values();
      this.take(oldest);
      if (oldest === read) return;
    }
    for (const part of new Set(read.parts)) {
      const waiting = this.#byPart.get(part) ?? new Set();
      if (waiting.size === 0) this.#count(part, 1);
      this.#byPart.set(part, waiting.add(read));
    }
  }

  /** Removes and returns a read if it waits. */
  take(read: Pick<WaitingRead, "client" | "sequence">): WaitingRead | undefined {
    if (this.size === 0) return undefined;
    const name = nameOf(read);
    const waiting = this.#reads.get(name);
    if (waiting === undefined) return undefined;
    this.#reads.delete(name);
    this.#sizeBytes -= waiting.query.length;
    this.size = this.#reads.size;
    for (const part of new Set(waiting.parts)) {
      const others = this.#byPart.get(part);
      others?.delete(waiting);
      if (others?.size !== 0) continue;
      this.#byPart.delete(part);
      this.#count(part, -1);
    }
    return waiting;
  }

  /** Whether a read waits for a part that passes the test. */
  hasPart(test: (part: string) => boolean): boolean {
    for (const part of this.#byPart.keys()) if (test(part.endsWith(wholeName) ? part.slice(0, -1) : part)) return true;
    return false;
  }

  /** Adds the reads that wait for this part of the state to `found`. Returns about how many look-ups that has cost. */
  find(part: string, found: Set<WaitingRead>): number {
    const name = part + wholeName;
    let lookUps = this.#lengths.size + name.length / bytesPerLookUp;
    for (const length of this.#lengths.keys()) {
      const waiting = length > name.length ? undefined : this.#byPart.get(name.slice(0, length));
      if (waiting === undefined) continue;
      for (const read of waiting) found.add(read);
      lookUps += waiting.size;
    }
    return lookUps;
  }

  /** The same for several parts. It adds all reads if the parts are unknown, or if running all costs less than the search. */
  findEach(parts: Iterable<string> | undefined, found: Set<WaitingRead>): void {
    let lookUpsLeft = lookUpsPerRead * this.size;
    for (const part of parts ?? []) if ((lookUpsLeft -= this.find(part, found)) < 0) break;
    if (parts === undefined || lookUpsLeft < 0) for (const read of this.#reads.values()) found.add(read);
  }

  #count({ length }: string, more: number): void {
    const count = (this.#lengths.get(length) ?? 0) + more;
    if (count === 0) this.#lengths.delete(length);
    else this.#lengths.set(length, count);
  }
}

function nameOf({ client, sequence }: Pick<WaitingRead, "client" | "sequence">): string {
  return `${client} ${sequence}`;
}
