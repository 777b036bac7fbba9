/**
 * Records the requests and answers of the clients. They are written to a file immediately, and also kept in parts.
 * After some operations, all clients continue with new keys. The operations on the old keys then form a complete
 * history, which can be checked and forgotten.
 */
import type { HistoryEvent } from "@synod/linearizability";
import { closeSync, openSync, writeSync } from "node:fs";
import { microseconds } from "./journal.ts";

/** An operation when it begins. */
export interface Asked {
  readonly f: string;
  readonly key: string;
  readonly value: unknown;
}

export interface Part {
  readonly number: number;
  readonly events: HistoryEvent[];
  /** The number of operations without an answer yet. */
  underWay: number;
}

/** Records the end of an operation and its answer. */
export type End = (type: "ok" | "fail" | "info", answer?: unknown) => void;

/**
 * The number of events in a part. Checking this many takes well under a second, even if many operations have no answer.
 */
const eventsOfPart = 2000;

export class History {
  readonly #file: number;
  readonly #onPart: (part: Part) => void;
  #part = newPart(1);
  /** Parts that accept no new operations, and wait for the end of the last ones. */
  readonly #ending = new Set<Part>();
  #processes = 0;

  /** @param onPart receives each part after all its operations have ended */
  constructor(path: string, onPart: (part: Part) => void) {
    this.#file = openSync(path, "w");
    this.#onPart = onPart;
  }

  /**
   * Returns a new process number. A client has one operation at a time. If an operation has no answer, the client
   * continues under a new number.
   */
  newProcess(): number {
    this.#processes += 1;
    return this.#processes;
  }

  /** The part that clients use now. */
  get part(): Part {
    if (this.#part.events.length >= eventsOfPart) this.endPart();
    return this.#part;
  }

  /** Makes all clients continue with the next part. */
  endPart(): void {
    const part = this.#part;
    this.#part = newPart(part.number + 1);
    this.#ending.add(part);
    this.#settle(part);
  }

  begin(part: Part, process: number, asked: Asked): End {
    part.underWay += 1;
    this.#add(part, process, "invoke", asked);
    return (type, answer) => {
      part.underWay -= 1;
      this.#add(part, process, type, type === "ok" ? { ...asked, value: answer ?? null } : asked);
      this.#settle(part);
    };
  }

  close(): void {
    closeSync(this.#file);
  }

  #settle(part: Part): void {
    if (part.underWay === 0 && this.#ending.delete(part)) this.#onPart(part);
  }

  #add(part: Part, process: number, type: HistoryEvent["type"], { f, key, value }: Asked): void {
    const event = { process, type, f, key, value, time: microseconds() };
    part.events.push(event);
    writeSync(this.#file, `${JSON.stringify(event)}\n`);
  }
}

function newPart(number: number): Part {
  return { number, events: [], underWay: 0 };
}
