/**
 * Checks that a log is trimmed only if snapshots replace it. Usually this is the snapshot of the node's own learner. If
 * the log has become too large, snapshots of other nodes are enough, but at least one must remain if the maximum number
 * of nodes is lost.
 */
import type { Report } from "../base/violation.ts";

export class SnapshotsChecker {
  readonly #logBytes: number;
  readonly #mayBeLost: number;
  readonly #report: Report;
  /** For each node, the slot of the newest snapshot on its disk. */
  readonly #durable = new Map<number, number>();
  /** For each node, the slot up to which its acceptor's log was trimmed. */
  readonly #trimmed = new Map<number, number>();
  /** For each node and slot, the largest size of the slot on the acceptor's disk, until it is trimmed. */
  readonly #held = new Map<number, Map<number, number>>();

  /**
   * @param logBytes the size of a log above which an acceptor may rely on the snapshots of other nodes
   * @param mayBeLost how many nodes may be lost for good
   */
  constructor(logBytes: number, mayBeLost: number, report: Report) {
    this.#logBytes = logBytes;
    this.#mayBeLost = mayBeLost;
    this.#report = report;
  }

  /** A learner reports that its snapshot of a slot is durable. `kept` returns the newest snapshot on its disk. */
  saysDurable(node: number, slot: number, kept: () => number): void {
    if (slot <= this.durableOf(node)) return;
    const newest = kept();
    this.#durable.set(node, newest);
    if (slot <= newest) return;
    const has = newest === 0 ? "none" : `that of slot ${newest}`;
    this.#report(
      "durability",
      `learner ${node} says that its snapshot of slot ${slot} is durable, its disk has ${has}`,
    );
  }

  /** A fault is about to damage a disk with a snapshot of this slot. Its learner may still report that snapshot afterwards. */
  beforeDamage(node: number, slot: number): void {
    this.#durable.set(node, Math.max(slot, this.durableOf(node)));
  }

  /** The highest slot up to which any acceptor has trimmed its log. A node that lacks this slot needs a snapshot. */
  get trimmedThrough(): number {
    return Math.max(0, ...this.#trimmed.values());
  }

  /** The node has a new, empty disk. */
  beginsAnew(node: number): void {
    for (const known of [this.#durable, this.#trimmed, this.#held]) known.delete(node);
  }

  /** The slot of the newest snapshot that was seen on the disk of a node. */
  durableOf(node: number): number {
    return this.#durable.get(node) ?? 0;
  }

  /**
   * A learner has started with a snapshot of a slot, or with none (slot 0). `kept` is the newest one that was on its
   * disk.
   */
  began(node: number, slot: number, kept: number): void {
    if (slot >= kept) return;
    const found = slot === 0 ? "no snapshot" : `a snapshot of slot ${slot}`;
    this.#report("durability", `learner ${node} comes back with ${found}, its disk had that of slot ${kept}`);
  }

  /** The disk of a node's acceptor contains a value. */
  holds(node: number, slot: number, sizeBytes: number): void {
    let held = this.#held.get(node);
    if (held === undefined) {
      held = new Map();
      this.#held.set(node, held);
    }
    held.set(slot, Math.max(sizeBytes, held.get(slot) ?? 0));
  }

  /** The disk of a node's acceptor says that its log was trimmed up to a slot. */
  trims(node: number, through: number): void {
    // A new segment repeats this record, and it is read again after a power failure.
    if (through <= (this.#trimmed.get(node) ?? 0)) return;
    this.#trimmed.set(node, through);
    const own = this.durableOf(node);
    const held = this.#heldElsewhere(node);
    if (through > own && through > held) {
      const newest = Math.max(own, held);
      const kept = newest === 0 ? "no snapshot is sure to be left" : `sure to be left is a snapshot of slot ${newest}`;
      this.#report("durability", `acceptor ${node} trims its log up to slot ${through}, ${kept}`);
    }
    const slots = this.#held.get(node);
    if (slots === undefined) return;
    let sizeBytes = 0;
    for (const bytes of slots.values()) sizeBytes += bytes;
    for (const slot of slots.keys()) if (slot <= through) slots.delete(slot);
    if (through <= own || sizeBytes > this.#logBytes) return;
    this.#report(
      "durability",
      `acceptor ${node} trims its log up to slot ${through}, its own learner's snapshot is of slot ${own}`,
    );
  }

  /** The newest slot for which another node certainly has a snapshot, even if the maximum number of nodes is lost. */
  #heldElsewhere(node: number): number {
    const others = [...this.#durable].flatMap(([other, slot]) => (other === node ? [] : [slot]));
    return others.sort((one, other) => other - one)[this.#mayBeLost] ?? 0;
  }
}
