/**
 * The state of a proposer that leads a ballot. It first proposes the values that may have been chosen before, then
 * requests of clients, slot after slot, within a window above the stable checkpoint.
 */
import { addressOf, type Address } from "../address.ts";
import type { Ballot } from "../ballot.ts";
import { commandsOf } from "../commands.ts";
import { keyOf } from "../digest.ts";
import { noOp, type Value } from "../value.ts";
import type { Configuration } from "./configuration.ts";
import type { Output } from "./delivery.ts";
import type { Accept, NewView, Slot } from "./messages.ts";
import type { View } from "./proof.ts";
import type { RequestPool } from "./request-pool.ts";
import { retryTicksOf } from "../retries.ts";

const unsigned = new Uint8Array(0);

interface InFlight {
  readonly accept: Accept;
  ageTicks: number;
}

export class Leadership {
  readonly #configuration: Configuration;
  readonly #ballot: Ballot;
  readonly #view: View;
  /** The values that the view requires, by digest key. */
  readonly #values: ReadonlyMap<string, Value>;
  /** The proof of how the ballot began; undefined for the first ballot, which needs none. */
  readonly #newView: NewView | undefined;
  readonly #acceptors: readonly Address[];
  readonly #inFlight = new Map<Slot, InFlight>();
  #sizeBytes = 0;
  #nextSlot: Slot;
  #stable: Slot;
  #chosenThrough: Slot = 0;

  constructor(
    configuration: Configuration,
    ballot: Ballot,
    view: View,
    values: ReadonlyMap<string, Value>,
    newView: NewView | undefined,
  ) {
    this.#configuration = configuration;
    this.#ballot = ballot;
    this.#view = view;
    this.#values = values;
    this.#newView = newView;
    this.#acceptors = configuration.nodes.map((node) => addressOf("acceptor", node));
    this.#nextSlot = view.base + 1;
    this.#stable = view.base;
  }

  get ballot(): Ballot {
    return this.#ballot;
  }

  get slotsInFlight(): number {
    return this.#inFlight.size;
  }

  /** Sends the proof for its first proposals, once the ballot is on stable storage. */
  announce(out: Output): void {
    if (this.#newView === undefined) return;
    for (const to of this.#acceptors) out.sendAfterPersist.push({ to, message: this.#newView });
  }

  /** An acceptor has promised this ballot but does not know its view, because it missed the proof or has restarted. */
  show(acceptor: Address, out: Output): void {
    if (this.#newView !== undefined) out.sendAfterPersist.push({ to: acceptor, message: this.#newView });
  }

  /** The acceptor of this node reports its stable checkpoint, and how far its log goes. */
  stands(stable: Slot, chosenThrough: Slot): void {
    this.#stable = Math.max(this.#stable, stable);
    this.#chosenThrough = Math.max(this.#chosenThrough, chosenThrough);
    for (const [slot, { accept }] of this.#inFlight) {
      if (slot > this.#chosenThrough) continue;
      this.#inFlight.delete(slot);
      this.#sizeBytes -= accept.value.length;
    }
  }

  /** Proposes the values that the view requires, then waiting requests, while the window has room. */
  flush(pool: RequestPool, out: Output): void {
    const { windowSlots, windowBytes } = this.#configuration.limits;
    while (this.#nextSlot <= this.#stable + windowSlots && this.#sizeBytes < windowBytes) {
      const value = this.#nextSlot <= this.#view.through ? this.#required(this.#nextSlot, pool) : this.#next(pool);
      if (value === undefined) return;
      this.#propose(value, out);
    }
  }

  tick(out: Output): void {
    for (const proposal of this.#inFlight.values()) {
      proposal.ageTicks += 1;
      const { accept, ageTicks } = proposal;
      if (ageTicks % retryTicksOf(accept.value, this.#configuration.timing.retryTicks) === 0) this.#send(accept, out);
    }
  }

  #required(slot: Slot, pool: RequestPool): Value {
    const key = this.#view.required.get(slot);
    const value = key === undefined ? noOp : (this.#values.get(key) ?? noOp);
    pool.propose((commandsOf(value) ?? []).map((command) => keyOf(this.#configuration.digest(command))));
    return value;
  }

  /**
   * The next value to propose. Until this proposer knows all served requests up to the view's base, it cannot tell
   * which requests are still open.
   */
  #next(pool: RequestPool): Value | undefined {
    return this.#chosenThrough < this.#view.base ? undefined : pool.take();
  }

  #propose(value: Value, out: Output): void {
    const slot = this.#nextSlot;
    this.#nextSlot += 1;
    const accept: Accept = { kind: "Accept", ballot: this.#ballot, slot, value, signature: unsigned };
    this.#inFlight.set(slot, { accept, ageTicks: 0 });
    this.#sizeBytes += value.length;
    this.#send(accept, out);
  }

  /** Sends a proposal, once it is on stable storage that this proposer has led the ballot. */
  #send(accept: Accept, out: Output): void {
    for (const to of this.#acceptors) out.sendAfterPersist.push({ to, message: accept });
  }
}
