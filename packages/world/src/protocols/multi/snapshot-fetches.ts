/** Counts transfers of snapshots that continued after an interruption. Only the missing parts were requested again. */
import type { Address } from "@synod/protocol";
import type { FetchSnapshot, SnapshotPart } from "@synod/protocol/internal/multi";

export class SnapshotFetches {
  readonly #count: (name: string) => void;
  /** For each learner, how far its requests have come, and whether it had to repeat one. */
  readonly #last = new Map<Address, { readonly slot: number; readonly through: number; isBroken: boolean }>();

  constructor(count: (name: string) => void) {
    this.#count = count;
  }

  asks(learner: Address, { slot, offset }: Pick<FetchSnapshot, "slot" | "offset">): void {
    const last = this.#last.get(learner);
    const isAgain = offset > 0 && last?.slot === slot && offset <= last.through;
    this.#last.set(learner, { slot, through: isAgain ? last.through : offset, isBroken: isAgain });
  }

  given(learner: Address, { slot, offset }: Pick<SnapshotPart, "slot" | "offset">): void {
    const last = this.#last.get(learner);
    if (last?.isBroken !== true || last.slot !== slot || offset === 0) return;
    last.isBroken = false;
    this.#count("snapshots-resumed");
  }
}
