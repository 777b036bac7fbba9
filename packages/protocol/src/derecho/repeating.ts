/** Repeats lost messages. Each member repeats its own. */
import type { Slot } from "../log-messages.ts";
import type { Value } from "../value.ts";
import type { Output } from "./delivery.ts";
import type { Holdings } from "./holdings.ts";
import type { Participation } from "./participation.ts";
import { nextTurn, rankOf } from "./turns.ts";

/** The most bytes of values that are repeated for one member at once. */
const mostBytes = 1024 * 1024;

/**
 * Sends to each member the messages of this one that it has lacked for a while.
 *
 * @param sent the last slot in which this member has sent
 */
export function sendAgain(part: Participation, holdings: Holdings, sent: Slot, out: Output): void {
  const { view, rank, members, maySend } = part;
  for (const { node, held } of part.laggards(sent)) {
    const to = members[rankOf(view, node)];
    if (!maySend || to === undefined || to === members[rank]) continue;
    const from = nextTurn(view, rank, Math.max(held, view.after));
    const values: { readonly value: Value }[] = [];
    let sizeBytes = 0;
    for (let slot = from; slot <= sent && sizeBytes < mostBytes; slot += members.length) {
      const value = holdings.valueOf(slot) ?? part.earlyValueOf(slot);
      if (value === undefined) break;
      sizeBytes += value.length;
      values.push({ value });
    }
    if (values.length > 0) out.send.push({ to, message: { kind: "Multicast", view: view.number, from, values } });
  }
}
