/** What the nodes say about themselves when they connect: which store and machines they can run, and which quota they wish. */
import type { Facts } from "@synod/actors/internal";

export class Greetings {
  own: Facts = {};
  /** The facts of a node that is down still count, but it may return with other code. */
  readonly others = new Map<number, Facts>();

  greeted(node: number, facts: Facts): void {
    // The connection may still fail.
    this.others.set(node, this.others.get(node)?.["isDown"] === true ? { ...facts, isDown: true } : facts);
  }

  setConnected(node: number, isConnected: boolean): void {
    const facts = this.others.get(node);
    if (facts !== undefined) this.others.set(node, { ...facts, isDown: !isConnected });
  }
}
