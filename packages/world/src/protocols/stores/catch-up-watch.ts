/** Checks the values that nodes store or send so that others can catch up. All of them must have been chosen. */
import { nodeOf, showAddress, type Address, type Response, type Value } from "@synod/protocol";
import type { SnapshotPart } from "@synod/protocol/internal";
import type { SnapshotsChecker } from "../../check/snapshots.ts";

/** Values that are reported as chosen, from a slot on. */
export interface ToldValues {
  readonly from: number;
  readonly values: readonly { readonly value: Value }[];
}

type Chosen = ToldValues & { readonly kind: "Chosen"; readonly trimmedThrough: number };
type Trim = { readonly kind: "Trim"; readonly slot: number };
type Restored = { readonly kind: "Restored"; readonly slot: number };

export interface CatchUpWatchOptions {
  readonly checkers: {
    readonly snapshots: SnapshotsChecker;
    readonly consensus: {
      claims(who: string, through: number): void;
      durableTrim(acceptor: number, through: number): void;
    };
    responds(node: number, reply: Uint8Array): void;
  };
  /** Called when a node reports or stores values as chosen. */
  readonly saysChosen: (who: string, told: ToldValues) => void;
  /** The slot of the newest snapshot that would remain on the disk of a node after a power failure now. */
  readonly survivingSnapshot: (node: number) => number;
}

export class CatchUpWatch {
  readonly #options: CatchUpWatchOptions;

  constructor(options: CatchUpWatchOptions) {
    this.#options = options;
  }

  /** The log of an acceptor contains chosen values, or says that slots up to a snapshot were dropped. */
  keeps(address: Address, entry: Chosen | Trim): void {
    const { checkers, saysChosen } = this.#options;
    const node = nodeOf(address);
    if (entry.kind === "Chosen") {
      saysChosen(`the log of ${showAddress(address)}`, entry);
      return holdsEach(checkers.snapshots, node, entry);
    }
    checkers.snapshots.trims(node, entry.slot);
    checkers.consensus.durableTrim(node, entry.slot);
  }

  /** A learner sends a message, or an acceptor sends one to a learner. */
  says(from: Address, message: Chosen | SnapshotPart | Trim | Restored | Response): void {
    const { checkers, saysChosen, survivingSnapshot } = this.#options;
    const node = nodeOf(from);
    switch (message.kind) {
      case "Chosen":
        saysChosen(`an answer of ${showAddress(from)}`, message);
        return checkers.consensus.claims(showAddress(from), message.trimmedThrough);
      case "SnapshotPart":
        return checkers.consensus.claims(showAddress(from), message.slot);
      case "Trim":
      case "Restored":
        checkers.consensus.claims(showAddress(from), message.slot);
        return checkers.snapshots.saysDurable(node, message.slot, () => survivingSnapshot(node));
      case "Response":
        return checkers.responds(node, message.reply);
    }
  }
}

/** Tells a checker about each slot separately. */
export function learnsEach(
  consensus: { learns(who: string, slot: number, value: Value): void },
  who: string,
  { from, values }: ToldValues,
): void {
  for (const [index, { value }] of values.entries()) consensus.learns(who, from + index, value);
}

/** The disk of a node contains all these values. */
export function holdsEach(snapshots: SnapshotsChecker, node: number, { from, values }: ToldValues): void {
  for (const [index, { value }] of values.entries()) snapshots.holds(node, from + index, value.length);
}
