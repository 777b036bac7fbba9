/** Requests that wait at a leader for room in its window. The leader puts as many as fit into the value of one slot. */
import type { Address } from "../address.ts";
import type { Bounds } from "../limits.ts";
import { isMembershipValue } from "../reconfiguration/memberships.ts";
import type { Value } from "../value.ts";

/** The client that sent a request. It is informed when this proposer can no longer get the request chosen. */
export interface Origin {
  readonly client: Address;
  readonly sequence: number;
}

/** The content of one slot: requests, one after the other. */
export interface Batch {
  readonly value: Value;
  readonly origins: readonly Origin[];
}

/** A request of so many bytes gets a slot of its own: copying it into a batch would take longer than another slot. */
const aloneBytes = 32 * 1024;

export class RequestQueue {
  readonly #limits: Bounds;
  #origins: Origin[] = [];
  #commands: Value[] = [];
  #sizeBytes = 0;

  constructor(limits: Bounds) {
    this.#limits = limits;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get isEmpty(): boolean {
    return this.#commands.length === 0;
  }

  /**
   * Returns false when the queue is full, or when the command is not a valid request. A valid request is not larger
   * than a value may be. It is not empty, because an empty value is a no-op, which gets no answer. And it is not a
   * membership, because clients may not propose one.
   */
  add(origin: Origin, command: Value): boolean {
    if (command.length === 0 || isMembershipValue(command)) return false;
    const { queueBytes, valueBytes } = this.#limits;
    if (this.#sizeBytes + command.length > queueBytes || command.length > valueBytes) return false;
    this.#origins.push(origin);
    this.#commands.push(command);
    this.#sizeBytes += command.length;
    return true;
  }

  /** Takes the next batch, if a request waits. */
  take(): Batch | undefined {
    if (this.#commands.length === 0) return undefined;
    let count = 0;
    let sizeBytes = 0;
    for (const command of this.#commands) {
      const isLarge = command.length >= aloneBytes;
      if (count > 0 && (isLarge || sizeBytes + command.length > this.#limits.batchBytes)) break;
      sizeBytes += command.length;
      count += 1;
      if (isLarge) break;
    }
    const origins = this.#origins.splice(0, count);
    const commands = this.#commands.splice(0, count);
    this.#sizeBytes -= sizeBytes;
    const [only] = commands;
    return { value: only !== undefined && count === 1 ? only : joined(commands, sizeBytes), origins };
  }

  clear(): readonly Origin[] {
    this.#commands = [];
    this.#sizeBytes = 0;
    return this.#origins.splice(0);
  }
}

function joined(commands: readonly Value[], sizeBytes: number): Value {
  const value = new Uint8Array(sizeBytes);
  let at = 0;
  for (const command of commands) {
    value.set(command, at);
    at += command.length;
  }
  return value;
}
