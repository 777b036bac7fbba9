/** The events of one revision, for all watches that get the same changes. Each form of them is encoded once. */
import type { KeyChange, RevisionChanges } from "@synod/store/internal";
import type { ResponseHeader } from "../messages/kv.ts";
import { WatchResponse } from "../messages/watch.ts";
import { encode } from "../protobuf/encode.ts";
import type { Draft } from "../protobuf/message.ts";
import { encodeChanges, type EventFilter } from "./encode-events.ts";

export class Events implements RevisionChanges {
  readonly revision: number;
  readonly changes: readonly KeyChange[];
  /** By the bits of their filter. */
  #answers: (Buffer | WeakBuffer | undefined)[] = [];
  #isReleased = false;

  constructor(revision: number, changes: readonly KeyChange[]) {
    this.revision = revision;
    this.changes = changes;
  }

  /** The header and then the events of a `WatchResponse`; empty if the filter leaves no event. Its bytes must not change. */
  answer(filter: EventFilter, context: { header(revision: number): Draft<typeof ResponseHeader> }): Buffer {
    const bits = (filter.hasPuts ? 0 : 4) | (filter.hasDeletes ? 0 : 2) | (this.revision < filter.previousFrom ? 0 : 1);
    const kept = this.#answers[bits];
    const known = kept instanceof WeakBuffer ? kept.deref() : kept;
    if (known !== undefined) return known;
    const answer = encodeChanges([this], filter, encode(WatchResponse, { header: context.header(this.revision) }));
    this.#answers[bits] = this.#isReleased ? new WeakBuffer(answer) : answer;
    return answer;
  }

  /**
   * From now on, only the streams that send an answer keep it in memory. Each range and each filter has its own copy of the values, so
   * the answers in a backlog could take far more memory than its changes.
   */
  release(): void {
    this.#isReleased = true;
    this.#answers = this.#answers.map((kept) => (kept instanceof Uint8Array ? new WeakBuffer(kept) : kept));
  }
}

/** Refers to the memory of a buffer, because a stream keeps only a view of its unsent rest. */
class WeakBuffer {
  readonly #memory: WeakRef<ArrayBufferLike>;
  readonly #offset: number;
  readonly #length: number;

  constructor({ buffer, byteOffset, length }: Buffer) {
    this.#memory = new WeakRef(buffer);
    this.#offset = byteOffset;
    this.#length = length;
  }

  deref(): Buffer | undefined {
    const memory = this.#memory.deref();
    return memory && Buffer.from(memory, this.#offset, this.#length);
  }
}
