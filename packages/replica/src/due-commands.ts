/**
 * Commands that must run if something is not renewed in time, such as the expiry of a lease. The state machine has no
 * clock: it lists these commands with their times. The host of the replica measures the time and proposes them.
 *
 * Each replica counts from the moment when it applied the last renewal, which is always after the client sent it. So no
 * command is due too early. Its clock stands still while the cluster has no majority, because clients cannot renew then.
 * After an election each command gets its full time again, but only once between two renewals, so that elections cannot
 * delay it for ever. A replica that has just started counts from its start.
 */
import type { ByteWriter } from "@synod/wire";

/** A command that is due once the machine has shown it for long enough. */
export interface DueCommand {
  /** Changes with each renewal. */
  readonly name: string;
  readonly afterMs: number;
  readonly write: (command: ByteWriter) => void;
}

/** What a node says about itself when it greets the others. */
export type NodeFacts = Readonly<Record<string, unknown>>;

/** What the host of a replica knows. It differs between replicas, so it may only decide what is proposed. */
export interface DueHost {
  /** The time of the replica's count, in milliseconds. */
  readonly nowMs: number;
  /** Reads that time between two checks. */
  readonly clock?: (() => number) | undefined;
  /** The number of elections that the replica has seen. */
  readonly elections?: number;
  /** The facts of each member; undefined for a member that has not greeted this node yet. */
  readonly members: readonly (NodeFacts | undefined)[];
}

/** The time after which a command without effect is proposed again, in milliseconds. */
const againMs = 1000;

/** The time at which a command was first seen, and the time from which it may be proposed. */
interface Seen {
  since: number;
  next: number;
  readonly afterMs: number;
  /** Whether an election has given it its full time again. */
  isExtended: boolean;
  /** The number of the last call of `take` in which the machine listed it. */
  look: number;
}

export class DueCommands {
  /** By name. */
  readonly #seen = new Map<string, Seen>();
  #now = 0;
  #looks = 0;
  /** The number of calls of `extend`. */
  elections = 0;

  /** How long this replica had seen a command when `take` was last called. */
  ageMs(name: string): number {
    const seen = this.#seen.get(name);
    return seen === undefined ? 0 : this.#now - seen.since;
  }

  /** A new leader was elected. */
  extend(now: number): void {
    this.elections += 1;
    for (const seen of this.#seen.values()) {
      if (seen.isExtended) continue;
      seen.isExtended = true;
      seen.since = now;
      seen.next = now + seen.afterMs;
    }
  }

  /** Compares the machine's present list with the time, and returns the commands that are due. */
  take(shown: Iterable<DueCommand>, now: number): readonly DueCommand[] {
    const due: DueCommand[] = [];
    const look = ++this.#looks;
    let count = 0;
    for (const each of shown) {
      let seen = this.#seen.get(each.name);
      if (seen === undefined) {
        seen = { since: now, next: now + each.afterMs, afterMs: each.afterMs, isExtended: false, look };
        this.#seen.set(each.name, seen);
      }
      seen.look = look;
      count += 1;
      if (now < seen.next) continue;
      seen.next = now + againMs;
      due.push(each);
    }
    // Removes commands that the machine no longer lists. This loop runs only if there are any, because there may be
    // thousands of leases.
    if (this.#seen.size > count) {
      for (const [name, seen] of this.#seen) if (seen.look !== look) this.#seen.delete(name);
    }
    this.#now = now;
    return due;
  }
}
