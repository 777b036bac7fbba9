/**
 * Memory for plain messages, from sending until every reader has seen them. Each message is written there once and read
 * in place; only its position passes through the members, their queues and logs.
 *
 * This is as safe as everything else in a volatile cluster, which also keeps its data in the memory of the process.
 * Where members have disks, the messages themselves pass through them, and this class only tracks the progress of
 * readers.
 *
 *     position of messages   0 u32 · all bits set u32 · chunk integer · start u32 · end u32
 *
 * Members treat a position like any plain message: they send, log and deliver it.
 */
import { realTime, type Time } from "@synod/calls/internal";
import { limits, type Value } from "@synod/protocol";
import { integer, setInteger, setU32, u32 } from "@synod/wire";
import { Pace, type Follower } from "./pace.ts";

/** A piece of memory. Only the thread of the clients uses it, so it is not shared: copying is three times as fast. */
export interface Chunk {
  /** The number changes each time the chunk is used again. */
  number: number;
  /** The memory for readers. */
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** The same memory for writers, because `slice` of a Buffer does not copy. */
  readonly buffer: Buffer<ArrayBuffer>;
  readonly view: DataView<ArrayBuffer>;
  /** The next value begins here. */
  usedBytes: number;
  /** The number of clients that write to this chunk, including those with unfinished values. */
  writers: number;
  /** How many values were written there and may be delivered. */
  values: number;
  /** For each reader, how many of the values it has seen. */
  readonly seen: Map<Follower, number>;
  /** The number of readers that use it now, and of abandoned values that may still be delivered. */
  readers: number;
}

/** The progress of a reader. */
interface Progress {
  /** The number of the first chunk that the reader will see completely. */
  readonly first: number;
  /** For how many ticks a sender has waited for this reader without any progress. */
  stillTicks: number;
}

/** A value: the bytes from `start` to `end`, and their chunk, if they are in one. */
export interface Parcel {
  readonly bytes: Uint8Array;
  readonly start: number;
  end: number;
  readonly chunk: Chunk | undefined;
}

/**
 * Bytes that a client writes before it continues in another chunk. A value lies in a single chunk, and may be larger
 * than one that passes through members.
 */
const chunkBytes = 4 * limits.valueBytes;
const keptChunks = 6;
/** If a reader is this many chunks behind, senders wait for its progress. */
const behindChunks = 8;
/** Senders stop waiting for a reader without progress in this many ticks. It may then miss messages. */
const patienceTicks = 20;
const tickMs = 50;
/**
 * Senders with messages under way wait when this many chunks are in use, in addition to the present chunk of each
 * client.
 */
const underWayChunks = 40;
/**
 * The largest number of chunks. Above it, the oldest are dropped, even if a slow reader has not read them. This happens
 * only if some senders do not wait: otherwise 6 chunks are kept, readers are up to 9 behind, 40 are under way, and up
 * to 25 clients write.
 */
const mostChunks = 80;
/** This many chunks of closed clients wait for other clients to fill them. */
const maxUnfinished = 25;

const placeBytes = 24;
const isPlace = 0xffffffff;

export class MessageMemory {
  readonly pace = new Pace();
  readonly #chunks = new Map<number, Chunk>();
  readonly #followers = new Map<Follower, Progress>();
  /** Chunks without writers, beginning with the one that was left first. */
  readonly #idle: Chunk[] = [];
  /** Chunks that closed clients have begun. They still count as written to. */
  readonly #unfinished: Chunk[] = [];
  readonly #keptChunks: number;
  readonly #every: Time["every"];
  #newest = 0;
  /** The number of chunks that clients still write to. */
  #open = 0;
  /** Resolves when a reader or sender makes progress; only while one waits for it. */
  #progress: PromiseWithResolvers<void> | undefined;
  #stopTicking: (() => void) | undefined;

  /** @param kept how many chunks are kept for later readers after all have seen them; at least 16 MiB by default */
  constructor(kept = keptChunks, every = realTime.every) {
    this.#keptChunks = kept;
    this.#every = every;
  }

  /**
   * Keeps chunks until `follower` has read them or is too far behind: those that are written now or later, and all from
   * `first` on.
   */
  follow(follower: Follower, first = this.#newest + 1): void {
    const written = [...this.#chunks.values()].find(({ writers }) => writers > 0);
    this.#followers.set(follower, { first: Math.min(first, written?.number ?? first), stillTicks: 0 });
    this.pace.begin(follower);
  }

  unfollow(follower: Follower): void {
    this.#stopWaitingFor(follower);
    // The reader may have followed before. It has read nothing of the new range.
    for (const { seen } of this.#chunks.values()) seen.delete(follower);
    this.#wakeWaiting();
  }

  /** Returns a chunk for a client to write to, until the client closes it. */
  take(): Chunk {
    const unfinished = this.#unfinished.shift();
    if (unfinished !== undefined) return unfinished;
    const chunk = this.#spare() ?? newChunk();
    this.#open += 1;
    this.#newest += 1;
    chunk.number = this.#newest;
    chunk.usedBytes = 0;
    chunk.writers = 1;
    chunk.values = 0;
    chunk.seen.clear();
    this.#chunks.set(chunk.number, chunk);
    return chunk;
  }

  /** The client of this chunk now writes to another one. */
  close(chunk: Chunk): void {
    this.#open -= 1;
    this.leave(chunk);
  }

  /** The client of this chunk has closed. Only a few chunks are kept, so short-lived clients must not each begin one. */
  passOn(chunk: Chunk): void {
    if (this.#unfinished.length < maxUnfinished) this.#unfinished.push(chunk);
    else this.close(chunk);
  }

  /** No client will continue in the chunks that were passed on. */
  closeUnfinished(): void {
    for (const chunk of this.#unfinished.splice(0)) this.close(chunk);
  }

  /** Called when one of the reasons to keep this chunk has ended. */
  leave(chunk: Chunk): void {
    chunk.writers -= 1;
    this.#wakeWaiting();
    if (chunk.writers > 0) return;
    this.#idle.push(chunk);
    if (this.#idle.length > mostChunks && this.#spare() === undefined) this.#forget(this.#idle.shift());
  }

  /**
   * A reader uses these values, and senders wait for it again from here on. Call the returned function when it is done.
   */
  look(follower: Follower, parcels: readonly Parcel[]): () => void {
    const chunks = parcels.flatMap(({ chunk }) => chunk ?? []);
    if (!this.#followers.has(follower)) {
      this.follow(
        follower,
        chunks.reduce((first, { number }) => Math.min(first, number), this.#newest + 1),
      );
    }
    for (const chunk of chunks) chunk.readers += 1;
    this.#hasProgressed(follower);
    return () => {
      for (const chunk of chunks) {
        chunk.readers -= 1;
        chunk.seen.set(follower, (chunk.seen.get(follower) ?? 0) + 1);
      }
      this.#hasProgressed(follower);
    };
  }

  /** Whether a reader is so far behind that senders must wait. */
  get isCrowded(): boolean {
    for (const follower of this.#followers.keys()) if (this.pace.isBehind(follower)) return true;
    if (this.#idle.length <= this.#keptChunks + behindChunks) return false;
    return this.#idle.filter((chunk) => this.#isAwaited(chunk)).length > behindChunks;
  }

  /** Whether so many messages are under way that senders must wait. */
  get isFull(): boolean {
    return this.#chunks.size - this.#idle.length - this.#open >= underWayChunks;
  }

  /**
   * Resolves when any reader makes progress, and after a moment in any case, because the reason to wait may have ended.
   */
  progress(): Promise<void> {
    this.#stopTicking ??= this.#every(tickMs, () => this.#tick());
    this.#progress ??= Promise.withResolvers<void>();
    return this.#progress.promise;
  }

  #hasProgressed(follower: Follower): void {
    const progress = this.#followers.get(follower);
    if (progress !== undefined) progress.stillTicks = 0;
    this.#wakeWaiting();
  }

  #wakeWaiting(): void {
    this.#progress?.resolve();
    this.#progress = undefined;
  }

  /**
   * Each reader has a time limit of its own, because the progress of others does not help a sender that waits for a
   * stuck one.
   */
  #tick(): void {
    if (this.#progress === undefined) {
      this.#stopTicking?.();
      this.#stopTicking = undefined;
      return;
    }
    // A sender may wait only for its own messages under way. Then readers are not behind.
    const { isCrowded } = this;
    for (const [follower, progress] of this.#followers) {
      const isBehind =
        isCrowded && (this.pace.isBehind(follower) || this.#idle.some((chunk) => !this.#isSeen(chunk, follower)));
      // A pause of the process counts as one tick, however long it was. So its readers can continue.
      progress.stillTicks = isBehind ? progress.stillTicks + 1 : 0;
      if (progress.stillTicks >= patienceTicks) this.#stopWaitingFor(follower);
    }
    this.#wakeWaiting();
  }

  #stopWaitingFor(follower: Follower): void {
    this.#followers.delete(follower);
    this.pace.end(follower);
  }

  /** The messages at a position; undefined when they have been overwritten. */
  find(value: Value): Parcel | undefined {
    if (value.length !== placeBytes || u32(value, 4) !== isPlace) {
      return { bytes: value, start: 0, end: value.length, chunk: undefined };
    }
    const chunk = this.#chunks.get(integer(value, 8));
    return chunk && { bytes: chunk.bytes, start: u32(value, 16), end: u32(value, 20), chunk };
  }

  #spare(): Chunk | undefined {
    const spares = this.#idle.length - this.#keptChunks;
    const index = this.#idle.findIndex((chunk, at) => at < spares && this.#isDone(chunk));
    if (index < 0) return undefined;
    const [chunk] = this.#idle.splice(index, 1);
    this.#forget(chunk);
    return chunk;
  }

  #isDone(chunk: Chunk): boolean {
    return chunk.readers === 0 && !this.#isAwaited(chunk);
  }

  /** Whether any reader still has to read something in this chunk. */
  #isAwaited(chunk: Chunk): boolean {
    for (const follower of this.#followers.keys()) if (!this.#isSeen(chunk, follower)) return true;
    return false;
  }

  #isSeen({ number, values, seen }: Chunk, follower: Follower): boolean {
    return number < (this.#followers.get(follower)?.first ?? 0) || (seen.get(follower) ?? 0) >= values;
  }

  #forget(chunk: Chunk | undefined): void {
    if (chunk !== undefined) this.#chunks.delete(chunk.number);
  }
}

/** The value that contains the position of another one. */
export function placeOf({ number }: Chunk, start: number, end: number): Value {
  const value = new Uint8Array(placeBytes);
  setU32(value, 4, isPlace);
  setInteger(value, 8, number);
  setU32(value, 16, start);
  setU32(value, 20, end);
  return value;
}

function newChunk(): Chunk {
  const memory = new ArrayBuffer(chunkBytes);
  const ways = { bytes: new Uint8Array(memory), buffer: Buffer.from(memory), view: new DataView(memory) };
  return { number: 0, ...ways, usedBytes: 0, writers: 0, values: 0, seen: new Map(), readers: 0 };
}
