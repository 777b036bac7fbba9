/**
 * The views in which slots were delivered, as far as a member knows them. A member that was away may have missed views.
 */
import type { Slot } from "../log-messages.ts";
import type { View } from "./messages.ts";

interface Known {
  readonly view: View;
  /**
   * Whether the node is a member of this view. If so, the slots that it delivers belong to this view or earlier ones
   * until the next view begins.
   */
  readonly isMember: boolean;
}

/** The number of views that are remembered. */
const mostViews = 64;

export class PastViews {
  readonly #known: Known[] = [];

  /** A view begins. The log may contain the last one again. */
  begins(view: View, isMember: boolean): void {
    if (this.#known.at(-1)?.view.number === view.number) this.#known.pop();
    this.#known.push({ view, isMember });
    if (this.#known.length > mostViews) this.#known.shift();
  }

  of(slot: Slot): View | undefined {
    const index = this.#known.findLastIndex(({ view }) => slot > view.after);
    const known = this.#known[index];
    const next = this.#known[index + 1];
    if (known === undefined) return undefined;
    const isWhole = next === undefined ? known.isMember : next.view.number === known.view.number + 1;
    return isWhole ? known.view : undefined;
  }
}
