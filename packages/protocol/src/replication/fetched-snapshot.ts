/**
 * A snapshot that is being fetched from another learner, part by part. Several parts are requested in advance, because
 * the network may be slow. A lost part is requested again, and later parts wait here for it.
 */
import type { Address } from "../address.ts";
import type { Timing } from "../limits.ts";
import type { Envelope } from "../output.ts";
import type { PartDelivery } from "./delivery.ts";
import type { FetchSnapshot, Slot, SnapshotPart } from "../log-messages.ts";

/** The part of an output that this class fills. */
export interface FetchOutput {
  readonly send: { push(envelope: Envelope<FetchSnapshot>): unknown };
  readonly deliver: { push(delivery: PartDelivery): unknown };
}

/** The smallest number of parts that are requested at once. */
const minUnderWay = 8;
/** The largest number, which has as many bytes as a leader may have in flight. */
const maxUnderWay = 32;

export class FetchedSnapshot {
  readonly learner: Address;
  readonly #timing: Timing;
  /** Parts that arrived before an earlier one, by their first byte. */
  readonly #early = new Map<number, Uint8Array>();
  /** 0 until the first part has arrived, which names it. */
  #slot: Slot = 0;
  /** The next byte to deliver, and the first byte that has not been requested. */
  #offset = 0;
  #asked = 0;
  #isComplete = false;
  /** The number of parts that have arrived, and the size of each except the last. */
  #parts = 0;
  #partBytes = 0;
  /** The duration of the fetch so far, and the time since the last part arrived. */
  #ticks = 0;
  #silentTicks = 0;
  /** How often the requests were repeated in that time. */
  #repeats = 0;

  constructor(timing: Timing, learner: Address) {
    this.#timing = timing;
    this.learner = learner;
  }

  get offset(): number {
    return this.#offset;
  }

  /** Whether all parts were delivered. The host then installs them, and reports the outcome. */
  get isComplete(): boolean {
    return this.#isComplete;
  }

  begin(out: FetchOutput): void {
    this.#ask(0, out);
  }

  /**
   * Delivers the next part, and requests more. Returns false when the fetch must begin again, because the snapshot has
   * been replaced or no longer helps.
   */
  take({ slot, offset, sizeBytes, bytes }: SnapshotPart, delivered: Slot, out: FetchOutput): boolean {
    // This is a late copy, or a part of an earlier snapshot.
    if (this.#isComplete || (slot !== 0 && slot < this.#slot)) return true;
    if (slot <= delivered || (this.#slot !== 0 && slot !== this.#slot) || bytes.length === 0) return false;
    const isEarly = offset > this.#offset && offset < this.#asked && this.#early.size < maxUnderWay;
    if (offset !== this.#offset && !isEarly) return true;
    this.#slot = slot;
    this.#silentTicks = this.#repeats = 0;
    this.#parts += 1;
    this.#partBytes = Math.max(this.#partBytes, bytes.length);
    this.#early.set(offset, bytes);
    for (let next = this.#early.get(this.#offset); next !== undefined; next = this.#early.get(this.#offset)) {
      this.#early.delete(this.#offset);
      out.deliver.push({ kind: "part", slot, offset: this.#offset, sizeBytes, bytes: next });
      this.#offset += next.length;
      this.#isComplete = this.#offset >= sizeBytes;
    }
    this.#asked = Math.max(this.#asked, this.#offset);
    const through = Math.min(sizeBytes, this.#offset + this.#window * this.#partBytes);
    for (; this.#asked < through; this.#asked += this.#partBytes) this.#ask(this.#asked, out);
    return true;
  }

  /**
   * Starting again with another learner would lose what has arrived. So a pause may last as long as the whole fetch
   * before it.
   *
   * @param patienceTicks how long the first part may take
   * @returns false when this time is over
   */
  tick(patienceTicks: number, out: FetchOutput): boolean {
    this.#ticks += 1;
    this.#silentTicks += 1;
    const comingTicks = this.#ticks - this.#silentTicks;
    if (this.#silentTicks >= Math.max(patienceTicks, comingTicks)) return false;
    // On a slow connection, a part takes long, and requesting it again too early would make the connection even slower.
    const usual = this.#parts > 0 ? 4 * Math.ceil(comingTicks / this.#parts) : patienceTicks / 2;
    // A sender that has merely paused answers every copy, so each repetition doubles the wait.
    if (this.#silentTicks < Math.max(this.#timing.retryTicks, Math.floor(usual)) * 2 ** this.#repeats) return true;
    this.#repeats += 1;
    this.#askAgain(out);
    return true;
  }

  /**
   * As many parts are under way as arrive in an election time. With fewer, clients of a busy cluster could write faster than the snapshot
   * arrives. With more, heartbeats would wait behind them on a slow connection.
   */
  get #window(): number {
    const elections = Math.max(1, this.#ticks / this.#timing.electionTicks);
    return Math.min(Math.max(Math.floor(this.#parts / elections), minUnderWay), maxUnderWay);
  }

  /** Repeats only the first requests, because the others may still be answered. */
  #askAgain(out: FetchOutput): void {
    this.#ask(this.#offset, out);
    const through = Math.min(this.#asked, this.#offset + minUnderWay * this.#partBytes);
    for (let offset = this.#offset + this.#partBytes; offset < through; offset += this.#partBytes) {
      if (!this.#early.has(offset)) this.#ask(offset, out);
    }
  }

  #ask(offset: number, out: FetchOutput): void {
    out.send.push({ to: this.learner, message: { kind: "FetchSnapshot", slot: this.#slot, offset } });
  }
}
