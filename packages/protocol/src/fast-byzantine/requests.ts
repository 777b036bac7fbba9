/**
 * The clients' requests: those that a proposer waits for, and those that an acceptor may vote for.
 */
import { limits, type Bounds } from "../limits.ts";
import type { Value } from "../value.ts";
import { keyOf, type Digest } from "../digest.ts";
import { keptBytes } from "../kept-bytes.ts";

interface PendingRequest {
  readonly command: Value;
  /** The tick at which it arrived. */
  readonly since: number;
}

/**
 * Requests that a proposer has received and that are not known to be chosen. Every proposer stores them, even if it
 * does not lead, and suspects a leader that lets one of them wait too long.
 */
export class PendingRequests {
  readonly #limits: Bounds;
  readonly #digest: Digest;
  readonly #requests = new Map<string, PendingRequest>();
  /** Those that this proposer has not put into a slot of its ballot. */
  #waiting = new Map<string, PendingRequest>();
  #sizeBytes = 0;

  constructor(bounds: Bounds, digest: Digest) {
    this.#limits = bounds;
    this.#digest = digest;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Whether any request waits to be put into a slot. */
  get isWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  /** The tick at which the oldest waiting request arrived; undefined if there is none. */
  get oldest(): number | undefined {
    for (const { since } of this.#requests.values()) return since;
    return undefined;
  }

  /** Returns false when there is no more room. */
  add(command: Value, now: number): boolean {
    const key = keyOf(this.#digest(command));
    if (this.#requests.has(key)) return true;
    if (this.#sizeBytes + command.length > this.#limits.queueBytes) return false;
    const request = { command: keptBytes(command), since: now };
    this.#requests.set(key, request);
    this.#waiting.set(key, request);
    this.#sizeBytes += command.length;
    return true;
  }

  /** Takes the commands for the next slot. */
  take(): readonly Value[] {
    const taken: Value[] = [];
    let sizeBytes = 0;
    for (const [key, { command }] of this.#waiting) {
      sizeBytes += command.length;
      if (taken.length > 0 && sizeBytes > this.#limits.batchBytes) break;
      this.#waiting.delete(key);
      taken.push(command);
    }
    return taken;
  }

  /** This proposer finishes a slot with these commands, and must not put them into another slot as well. */
  finishing(commands: readonly Value[]): void {
    for (const command of commands) this.#waiting.delete(keyOf(this.#digest(command)));
  }

  /** These commands have been chosen. Returns whether any of them was pending. */
  served(commands: readonly Value[]): boolean {
    const before = this.#requests.size;
    for (const command of commands) this.#drop(keyOf(this.#digest(command)));
    return this.#requests.size < before;
  }

  /** Forgets requests that arrived before this tick. */
  forget(before: number): void {
    for (const [key, { since }] of this.#requests) {
      if (since >= before) return;
      this.#drop(key);
    }
  }

  /** A new ballot begins, so requests that were put into slots may not be chosen there. */
  beginAnew(): void {
    this.#waiting = new Map(this.#requests);
  }

  #drop(key: string): void {
    this.#sizeBytes -= this.#requests.get(key)?.command.length ?? 0;
    this.#requests.delete(key);
    this.#waiting.delete(key);
  }
}

/** Each session has one request under way. The rest is room for requests that were repeated after their vote. */
const maxPermits = 4 * limits.sessions;

/**
 * How often an acceptor may vote for a request: as often as clients have sent it to its node. So a leader can neither
 * invent a command nor open a session again. If the slot of a vote gets another value, the acceptor may vote for the
 * request once more.
 */
export class Permits {
  readonly #counts = new Map<string, number>();

  /** @param key the key of the command's digest */
  has(key: string): boolean {
    return this.#counts.has(key);
  }

  /** A client has sent the request, possibly again. Above the limit, the oldest request is forgotten. */
  give(key: string): void {
    this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1);
    if (this.#counts.size <= maxPermits) return;
    const [oldest = key] = this.#counts.keys();
    this.#counts.delete(oldest);
  }

  /** Uses one permit of each of these commands. */
  use(keys: readonly string[]): void {
    for (const key of keys) {
      const count = this.#counts.get(key) ?? 0;
      if (count > 1) this.#counts.set(key, count - 1);
      else this.#counts.delete(key);
    }
  }
}
