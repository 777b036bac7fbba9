/**
 * Clients that follow the messages that a member delivers. A client asks for messages from a slot on, gets an answer
 * once there are some, and then asks for the next. So no client gets messages faster than it processes them.
 */
import type { Address } from "../address.ts";
import type { Bounds } from "../limits.ts";
import type { Slot } from "../log-messages.ts";
import type { Value } from "../value.ts";
import type { Output } from "./delivery.ts";
import type { Holdings } from "./holdings.ts";
import type { Follow, View } from "./messages.ts";
import { PastViews } from "./past-views.ts";
import { isPlain } from "./plain-messages.ts";

interface Waiting {
  /** The slot from which the client asked for messages. */
  readonly asked: Slot;
  /** The client wants an answer when this slot is delivered, even without messages. */
  readonly through: Slot;
  /** The next slot to look at. There is nothing for the client between `asked` and this slot. */
  readonly next: Slot;
  /** The room that these slots take in the member. */
  readonly passedBytes: number;
}

export class Followers {
  readonly #limits: Bounds;
  readonly #waiting = new Map<Address, Waiting>();
  readonly #views = new PastViews();

  constructor(limits: Bounds) {
    this.#limits = limits;
  }

  /** A view begins. From now on, delivered messages belong to it, except the remaining ones of the previous view. */
  begins(view: View, isMember: boolean): void {
    this.#views.begins(view, isMember);
  }

  /**
   * Registers a client that wants plain messages from a slot on. If a client asks again, it has not received the
   * answer. If there is no room, the client must ask again later.
   */
  add(client: Address, { from, through }: Follow): void {
    const known = this.#waiting.get(client);
    if (known?.asked === from && known.through === through) return;
    if (known === undefined && this.#waiting.size >= this.#limits.pendingReads) return;
    this.#waiting.set(client, { asked: from, through, next: from, passedBytes: 0 });
  }

  /**
   * Answers clients whose messages have been delivered. An answer contains messages of one view, and is small, because
   * many clients may share a connection. One turn sends no more than fits in one answer, so that no other work waits
   * for long.
   */
  tell(holdings: Holdings, delivered: Slot, out: Output): void {
    let toldBytes = 0;
    for (const [client, waiting] of this.#waiting) {
      const { asked, through, next: wanted } = waiting;
      if (toldBytes >= this.#limits.answerBytes) return;
      if (wanted > delivered) continue;
      const isMissed = wanted <= holdings.trimmedThrough;
      const from = isMissed ? holdings.trimmedThrough + 1 : asked;
      const values: { readonly value: Value }[] = [];
      let view: View | undefined;
      let sizeBytes = 0;
      let { passedBytes } = waiting;
      let next = Math.max(wanted, from);
      for (; next <= Math.min(delivered, through) && sizeBytes < this.#limits.valueBytes; next++) {
        const value = holdings.valueOf(next);
        if (value === undefined) continue;
        passedBytes += holdings.placeBytes + value.length;
        if (!isPlain(value)) continue;
        const own = this.#views.of(next);
        if (values.length > 0 && own !== view) break;
        view = own;
        sizeBytes += value.length;
        values.push({ value });
      }
      // If the client's position were trimmed, it would report missed messages after a restart of the member.
      const isProgressDue = passedBytes >= this.#limits.valueBytes;
      // The slots contained only nulls and requests, and no message was missed, so the client continues to wait.
      if (values.length === 0 && !isMissed && next <= through && !isProgressDue) {
        this.#waiting.set(client, { asked, through, next, passedBytes });
        continue;
      }
      toldBytes += sizeBytes;
      this.#waiting.delete(client);
      const { number = 0, members = [] } = view ?? {};
      const message = { kind: "Delivered", asked, from, next, values, view: number, members } as const;
      out.send.push({ to: client, message });
    }
  }
}
