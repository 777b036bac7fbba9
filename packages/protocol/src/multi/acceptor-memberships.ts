/**
 * The history of memberships, as an acceptor's log knows it. A proposer that has not seen the chosen values gets this
 * history from acceptors that have. The log is read only when a proposer asks, and each slot only once.
 */
import type { AcceptorLog } from "../replication/acceptor-log.ts";
import { unchanged, type Memberships } from "../reconfiguration/memberships.ts";
import type { Slot, Trim } from "./messages.ts";

export class AcceptorMemberships {
  readonly #log: AcceptorLog;
  /** The history after all slots up to `through`. */
  #memberships: Memberships;
  #through: Slot = 0;
  /** The history that came with the last Trim. */
  #trimmed: Uint8Array = unchanged;

  constructor(log: AcceptorLog, first: Memberships) {
    this.#log = log;
    this.#memberships = first;
  }

  /** The memberships after all values that the log knows to be chosen. */
  get now(): Memberships {
    const log = this.#log;
    while (this.#through < log.chosenThrough) {
      const slot = this.#through + 1;
      const value = log.valueOf(slot);
      if (value !== undefined) this.#memberships = this.#memberships.chosen(slot, value);
      // A change of members is never unloaded.
      else if (!log.isUnloaded(slot)) throw new Error(`slot ${slot} is chosen, but not in the log`);
      this.#through = slot;
    }
    return this.#memberships;
  }

  /** The history after the slots that the log has dropped. */
  get trimmed(): Uint8Array {
    return this.#trimmed;
  }

  /** The log has dropped all slots up to this one. Their changes of members are in the history of the snapshot. */
  forgot({ slot, memberships }: Trim): void {
    this.#trimmed = memberships;
    if (slot <= this.#through) return;
    const told = this.#memberships.from(memberships);
    if (told === undefined) throw new Error(`the history of memberships up to slot ${slot} cannot be read`);
    this.#memberships = told;
    this.#through = slot;
  }
}
