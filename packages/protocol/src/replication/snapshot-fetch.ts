/**
 * Fetches a snapshot when learners may lie, so that no single learner is trusted. Each part is requested from all
 * learners, and accepted when f + 1 of them send the same. This works because all learners make snapshots at the same
 * slots.
 */
import { addressOf, nodeOf, type Address } from "../address.ts";
import type { Timing } from "../limits.ts";
import { sameValue } from "../value.ts";
import type { Envelope } from "../output.ts";
import type { FetchSnapshot, Slot, SnapshotPart } from "../log-messages.ts";

/** The part of an output that this class fills. */
interface Output {
  readonly send: { push(envelope: Envelope<FetchSnapshot>): unknown };
}

export class SnapshotFetch {
  readonly #timing: Timing;
  readonly #enough: number;
  readonly #learners: readonly Address[];
  /** The next part as each node has sent it, by node. */
  readonly #parts = new Map<number, SnapshotPart>();
  /** 0 until enough learners have sent the same slot. */
  #slot: Slot = 0;
  #offset = 0;
  #silentTicks = 0;

  /** @param nodes the nodes whose learners are asked */
  constructor(timing: Timing, enough: number, nodes: readonly number[]) {
    this.#timing = timing;
    this.#enough = enough;
    this.#learners = nodes.map((node) => addressOf("learner", node));
  }

  get fetchedBytes(): number {
    return this.#offset;
  }

  /** Requests the next part from all learners. */
  ask(out: Output): void {
    this.#parts.clear();
    for (const to of this.#learners) {
      out.send.push({ to, message: { kind: "FetchSnapshot", slot: this.#slot, offset: this.#offset } });
    }
  }

  /** Returns false when there has been no progress for so long that the fetch should begin again. */
  tick(out: Output): boolean {
    this.#silentTicks += 1;
    if (this.#silentTicks >= this.#timing.electionTicks) return false;
    if (this.#silentTicks % this.#timing.retryTicks === 0) this.ask(out);
    return true;
  }

  /** A learner has sent a part. Returns the part once enough learners have sent the same, and requests the next one. */
  part(from: Address, part: SnapshotPart, delivered: Slot, out: Output): SnapshotPart | undefined {
    if (!this.#learners.includes(from) || part.offset !== this.#offset || part.bytes.length === 0) return undefined;
    if (part.slot <= delivered || (this.#slot !== 0 && part.slot !== this.#slot)) return undefined;
    this.#parts.set(nodeOf(from), part);
    const equal = [...this.#parts.values()].filter((other) => isSame(part, other));
    if (equal.length < this.#enough) return undefined;
    this.#slot = part.slot;
    this.#offset += part.bytes.length;
    this.#silentTicks = 0;
    this.#parts.clear();
    if (this.#offset < part.sizeBytes) this.ask(out);
    return part;
  }
}

function isSame(one: SnapshotPart, other: SnapshotPart): boolean {
  return one.slot === other.slot && one.sizeBytes === other.sizeBytes && sameValue(one.bytes, other.bytes);
}
