/**
 * Determines from the chosen log which batches of executors take effect. It follows the rule instead of the replicas' code: a claim
 * begins the next epoch, and a part counts only if it is the next one of the present epoch (primary order: Junqueira, Reed and
 * Serafini, *Zab* 2011, §III). `machine-data.ts` of @synod/executor describes the layout.
 */
import { batchKind } from "@synod/executor/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import type { Tally } from "../base/tally.ts";

export class ChosenBatches {
  epoch = 0;
  readonly #reached: Tally;
  #parts = 0;
  readonly #incomplete = new ByteWriter();

  constructor(reached: Tally) {
    this.#reached = reached;
  }

  /** Takes the next chosen command that was due. Returns the batch that it completes. */
  take(command: Uint8Array): Uint8Array | undefined {
    const reader = new ByteReader(command);
    const kind = reader.u8("kind");
    if (kind !== batchKind.claim && kind !== batchKind.part) return undefined;
    const epoch = reader.integer("epoch");
    const number = reader.integer("number");
    if (kind === batchKind.claim) return epoch === this.epoch ? this.#beginEpoch() : undefined;
    if (epoch !== this.epoch || number !== this.#parts + 1) return void this.#reached.count("batches-refused");
    this.#parts = number;
    const isLast = reader.flag("is last");
    if (isLast && this.#incomplete.length > 0) this.#reached.count("batches-in-parts");
    this.#incomplete.raw(reader.raw(reader.remaining, "part"));
    if (!isLast) return undefined;
    const batch = this.#incomplete.copy();
    this.#incomplete.clear();
    return batch;
  }

  #beginEpoch(): undefined {
    if (this.epoch > 0) this.#reached.count("executors-replaced");
    this.epoch = this.epoch + 1;
    this.#parts = 0;
    this.#incomplete.clear();
  }
}
