/**
 * Requests that a proposer has received from clients and that are not served yet, oldest first; and requests that other
 * proposers relay, until enough of them do. Its size is limited: further requests are dropped, and their clients repeat
 * them.
 */
import type { Bounds } from "../limits.ts";
import { joinCommands } from "../commands.ts";
import { keptBytes } from "../kept-bytes.ts";
import type { Value } from "../value.ts";

/**
 * A waiting client repeats its request well within this many ticks. Requests that are no longer repeated are dropped.
 */
const askedTicks = 120;

/** The number of commands that one other proposer may relay before enough others relay them, too. */
const relayedKept = 256;

/** The number of served commands that are remembered for certain. Up to twice as many may be remembered. */
const servedKept = 8192;

export interface Pending {
  readonly key: string;
  readonly digest: Uint8Array;
  readonly command: Value;
  ageTicks: number;
  /** Ticks since the client last sent it. */
  idleTicks: number;
  /** The age at which it is late, and is relayed to the other proposers. Infinity if it is never late. */
  relayTicks: number;
  /** Whether this proposer has proposed it in a slot. */
  proposed: boolean;
}

export class RequestPool {
  readonly #limits: Bounds;
  readonly #enough: number;
  readonly #pending = new Map<string, Pending>();
  #sizeBytes = 0;
  /** The keys of the requests that each proposer relayed, oldest first, by proposer. */
  readonly #relayed = new Map<number, Set<string>>();
  #served = new Set<string>();
  #servedBefore: ReadonlySet<string> = new Set();

  /** @param enough the number of proposers that must relay a command before it counts like a client's request */
  constructor(limits: Bounds, enough: number) {
    this.#limits = limits;
    this.#enough = enough;
  }

  get size(): number {
    return this.#pending.size;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** The request that has waited longest, of those that can be late. */
  get oldest(): Pending | undefined {
    for (const pending of this.#pending.values()) if (pending.relayTicks < Infinity) return pending;
    return undefined;
  }

  has(key: string): boolean {
    return this.#pending.has(key);
  }

  wasServed(key: string): boolean {
    return this.#served.has(key) || this.#servedBefore.has(key);
  }

  [Symbol.iterator](): IterableIterator<Pending> {
    return this.#pending.values();
  }

  /**
   * Adds a command that a client has sent. It will be relayed after `relayTicks`. Returns undefined when there is no
   * room.
   */
  add(key: string, digest: Uint8Array, command: Value, relayTicks: number): Pending | undefined {
    const known = this.#pending.get(key);
    if (known !== undefined) {
      known.idleTicks = 0;
      if (known.relayTicks === Infinity) known.relayTicks = known.ageTicks + relayTicks;
      return known;
    }
    if (this.#sizeBytes + command.length > this.#limits.queueBytes) return undefined;
    const kept = keptBytes(command);
    const pending: Pending = { key, digest, command: kept, ageTicks: 0, idleTicks: 0, relayTicks, proposed: false };
    this.#pending.set(key, pending);
    this.#sizeBytes += command.length;
    return pending;
  }

  /** Another proposer relays a command. Returns true when enough proposers have relayed it. */
  relayed(node: number, key: string): boolean {
    let keys = this.#relayed.get(node);
    if (keys === undefined) this.#relayed.set(node, (keys = new Set()));
    keys.delete(key);
    keys.add(key);
    for (const first of keys) {
      if (keys.size <= relayedKept) break;
      keys.delete(first);
    }
    return [...this.#relayed.values()].filter((each) => each.has(key)).length >= this.#enough;
  }

  /**
   * Called once a tick. Drops requests that only this proposer knows and that the client no longer repeats, because no
   * other node would verify them.
   */
  tick(): void {
    for (const pending of this.#pending.values()) {
      pending.ageTicks += 1;
      pending.idleTicks += 1;
      if (pending.idleTicks > askedTicks) this.#drop(pending.key);
    }
  }

  served(key: string): void {
    this.#drop(key);
    for (const keys of this.#relayed.values()) keys.delete(key);
    if (this.#served.add(key).size < servedKept) return;
    this.#servedBefore = this.#served;
    this.#served = new Set();
  }

  /** The next batch, for one slot; undefined when no request waits. */
  take(): Value | undefined {
    const batch: Pending[] = [];
    let sizeBytes = 0;
    for (const pending of this.#pending.values()) {
      if (pending.proposed) continue;
      if (batch.length > 0 && sizeBytes + pending.command.length > this.#limits.batchBytes) break;
      batch.push(pending);
      sizeBytes += pending.command.length;
    }
    for (const pending of batch) pending.proposed = true;
    return batch.length === 0 ? undefined : joinCommands(batch.map(({ command }) => command));
  }

  /** This proposer proposes these commands again, as the view requires. */
  propose(keys: readonly string[]): void {
    for (const key of keys) {
      const pending = this.#pending.get(key);
      if (pending !== undefined) pending.proposed = true;
    }
  }

  /** This proposer no longer leads, so its proposals may be lost. */
  release(): void {
    for (const pending of this.#pending.values()) pending.proposed = false;
  }

  #drop(key: string): void {
    const pending = this.#pending.get(key);
    if (pending === undefined) return;
    this.#pending.delete(key);
    this.#sizeBytes -= pending.command.length;
  }
}
