/** What the attempts of one run have emitted, until the machine has it. The first value leaves at once, and later ones in batches. */
import type { Link } from "@synod/calls/internal";
import type { StepEvent } from "../machine/history.ts";

type Emit = Extract<StepEvent, { readonly type: "emit" }>;

/** A reader sees 20 batches a second as a steady stream, and 50 runs cost the log no more than 1000 commands. */
const defaultPaceMs = 50;
const batchBytes = 64 * 1024;
/** From the first size on, `emit` makes its caller wait. A caller that does not is refused at the second. */
const fullBytes = 256 * 1024;
const maxBytes = 16 * 1024 * 1024;
/** What a value takes beside its bytes. */
const valueBytes = 16;

const hasRoom = Promise.resolve();

export class Emissions {
  readonly #link: Link;
  readonly #send: (events: readonly Emit[]) => void;
  #batches: (Emit & { readonly values: string[] })[] = [];
  #lastBatchBytes = 0;
  /** Including those that are on their way. */
  #sizeBytes = 0;
  #room: PromiseWithResolvers<void> | undefined;
  #isPlanned = false;
  #stopPace: (() => void) | undefined;

  constructor(link: Link, send: (events: readonly Emit[]) => void) {
    this.#link = link;
    this.#send = send;
  }

  /** Resolves when there is room for more. @throws RangeError */
  add(key: string, value: string, isFirst: boolean): Promise<void> {
    if (this.#sizeBytes >= maxBytes)
      throw new RangeError(
        `emit: ${maxBytes} bytes of events are not stored yet; await emit, so that the step slows down`,
      );
    const last = this.#batches.at(-1);
    if (last?.key === key && !isFirst && this.#lastBatchBytes < batchBytes) last.values.push(value);
    else {
      this.#batches.push({ type: "emit", key, values: [value], isFirst });
      this.#lastBatchBytes = 0;
    }
    this.#lastBatchBytes += value.length + valueBytes;
    this.#sizeBytes += value.length + valueBytes;
    const isFull = this.#sizeBytes >= fullBytes;
    if (!this.#isPlanned && (isFull || this.#stopPace === undefined)) {
      this.#isPlanned = true;
      this.#link.soon(() => this.#beat());
    }
    return isFull ? (this.#room ??= Promise.withResolvers()).promise : hasRoom;
  }

  /** The values that have not left. They must go before the outcome of their attempt. */
  take(): readonly Emit[] {
    return this.#batches.splice(0);
  }

  confirm(stored: readonly StepEvent[]): void {
    for (const event of stored)
      if (event.type === "emit") for (const value of event.values) this.#sizeBytes -= value.length + valueBytes;
    if (this.#sizeBytes < fullBytes) this.#giveRoom();
  }

  close(): void {
    this.#batches = [];
    this.#stopPace?.();
    this.#giveRoom();
  }

  #beat(): void {
    const { time, paceMs = defaultPaceMs } = this.#link;
    this.#isPlanned = false;
    this.#stopPace?.();
    this.#stopPace = undefined;
    if (this.#batches.length === 0) return;
    if (paceMs > 0) this.#stopPace = time.every(paceMs, () => this.#beat());
    this.#send(this.take());
  }

  #giveRoom(): void {
    this.#room?.resolve();
    this.#room = undefined;
  }
}
