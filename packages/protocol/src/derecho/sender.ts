/** The messages of a member: requests that wait for its next turns, and messages that not all members hold yet. */
import type { Bounds } from "../limits.ts";
import { RequestQueue, type Batch, type Origin } from "../leader/queue.ts";
import type { Slot } from "../log-messages.ts";
import { noOp, type Value } from "../value.ts";
import type { Multicast, View } from "./messages.ts";
import { isPlain } from "./plain-messages.ts";
import { nextTurn } from "./turns.ts";

interface Sent {
  readonly slot: Slot;
  readonly batch: Batch;
}

export class Sender {
  readonly #limits: Bounds;
  readonly #queue: RequestQueue;
  /**
   * Messages that were sent in an earlier view, which ended before all members held them. They are sent first in the
   * next view.
   */
  #again: Batch[] = [];
  /** Plain messages that wait. Each batch takes a turn of its own. */
  #plain: Batch[] = [];
  #plainBytes = 0;
  /** Clients whose messages all members hold, and that have not been answered yet. */
  #held: Origin[] = [];
  #sent: Sent[] = [];
  #sentBytes = 0;
  /** The last slot in which it has sent a message or a null. */
  last: Slot = 0;

  constructor(limits: Bounds) {
    this.#limits = limits;
    this.#queue = new RequestQueue(limits);
  }

  get queuedBytes(): number {
    return this.#queue.sizeBytes + this.#plainBytes;
  }

  /** The number of messages under way, without nulls. */
  get inFlight(): number {
    return this.#sent.length;
  }

  /** Adds a request. Returns false when the limit is reached or the command is not a valid request. */
  add(origin: Origin, command: Value): boolean {
    return this.#queue.add(origin, command);
  }

  /** Adds plain messages. Returns false when the limit is reached. */
  publish(origin: Origin, value: Value): boolean {
    if (this.#plainBytes + value.length > this.#limits.queueBytes) return false;
    this.#plain.push({ value, origins: [origin] });
    this.#plainBytes += value.length;
    return true;
  }

  /** Returns the clients whose messages all members hold since the last call. */
  takeHeld(): readonly Origin[] {
    return this.#held.length === 0 ? this.#held : this.#held.splice(0);
  }

  /** All slots up to here count, so their messages need not be sent again. */
  settled(through: Slot): void {
    let count = 0;
    for (const { slot, batch } of this.#sent) {
      if (slot > through) break;
      if (isPlain(batch.value)) this.#held.push(...batch.origins);
      this.#sentBytes -= batch.value.length;
      count += 1;
    }
    if (count > 0) this.#sent.splice(0, count);
  }

  /** A view begins. Messages that did not count in the previous view are sent again, in the same order. */
  begins({ after }: View): void {
    this.#again = [...this.#sent.map(({ batch }) => batch), ...this.#again];
    this.#sent = [];
    this.#sentBytes = 0;
    this.last = after;
  }

  /**
   * Returns the messages for the next turns of this member. If another member has sent a message in a later slot and
   * this one has nothing to send, it fills its turns up to there with nulls, so that it does not delay the others (Jha
   * and others, *Spindle: Techniques for Optimizing Atomic Multicast on RDMA*). Nulls cause no further nulls.
   *
   * @param settled all slots up to here are held by all members
   * @param loudest the last slot in which another member has sent a message
   */
  next(view: View, rank: number, settled: Slot, loudest: Slot): Pick<Multicast, "from" | "values"> | undefined {
    const members = view.members.length;
    const from = nextTurn(view, rank, this.last);
    // This member has received a state that already covers the slot of its turn. So the view continued without it, and
    // no other member would hold the message.
    if (from <= settled) return undefined;
    const values: { readonly value: Value }[] = [];
    let slot = from;
    for (; this.#mayGo && slot - settled <= this.#limits.windowSlots * members; slot += members) {
      const batch = this.#again.shift() ?? this.#takePlain() ?? this.#queue.take();
      if (batch === undefined) break;
      this.#sent.push({ slot, batch });
      this.#sentBytes += batch.value.length;
      values.push({ value: batch.value });
    }
    for (; slot < loudest; slot += members) values.push({ value: noOp });
    if (values.length === 0) return undefined;
    this.last = slot - members;
    return { from, values };
  }

  /**
   * Returns the clients whose messages wait or are under way, because this member can no longer get them delivered.
   *
   * @param isKnown whether it is known that messages under way do not count; otherwise, their clients must not send
   *   them again
   */
  giveUp(isKnown: boolean): readonly Origin[] {
    const underWay = [...this.#sent.map(({ batch }) => batch), ...this.#again];
    const given = isKnown ? underWay : underWay.filter(({ value }) => !isPlain(value));
    const origins = [...given, ...this.#plain].flatMap((batch) => batch.origins);
    this.#plain = [];
    this.#plainBytes = 0;
    this.#sent = [];
    this.#sentBytes = 0;
    this.#again = [];
    return [...origins, ...this.#queue.clear()];
  }

  /** Removes the plain messages that have not been sent, and returns their clients. */
  refuse(): readonly Origin[] {
    const origins = this.#plain.splice(0).flatMap((batch) => batch.origins);
    this.#plainBytes = 0;
    return [...origins, ...this.#queue.clear()];
  }

  #takePlain(): Batch | undefined {
    const batch = this.#plain.shift();
    this.#plainBytes -= batch?.value.length ?? 0;
    return batch;
  }

  get #mayGo(): boolean {
    if (this.#again.length === 0 && this.#plain.length === 0 && this.#queue.isEmpty) return false;
    return this.#sentBytes === 0 || this.#sentBytes < this.#limits.windowBytes;
  }
}
