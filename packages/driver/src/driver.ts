/**
 * The loop that runs every role, in a worker thread, a browser or the simulator.
 *
 * In each turn, the driver passes all arrived messages to the role and then carries out its output. `send` leaves at
 * once. `persist` is appended and synced once. `sendAfterPersist` leaves when that sync is complete. `deliver` goes to
 * the host. A sync may complete at once or later; meanwhile only the messages that depend on it wait.
 */
import {
  limits,
  newOutput,
  tickMilliseconds,
  type Address,
  type Envelope,
  type Output,
  type RoleMachine,
} from "@synod/protocol";
import { empty, stalledSyncMs } from "@synod/protocol/internal";
import type { Log, Recovery, StorageError } from "@synod/storage";
import { ByteReader, ByteWriter, referredBytes, type Codec } from "@synod/wire/internal";

/** Converts the entries of a role to records of the log. */
export interface EntryCodec<Entry> {
  /** The bytes of an entry, as a view that is valid until the next call. */
  encode(entry: Entry): Uint8Array;
  /** The same bytes in parts. Long fields are parts of their own, so that they need not be copied. */
  encodeParts?(entry: Entry): readonly Uint8Array[];
  /** @throws DecodeError */
  decode(record: Uint8Array): Entry;
  /** The slot of an entry, or 0 if it has none. A log segment is removed when all its slots are trimmed. */
  position(entry: Entry): number;
}

/** Defines how a protocol reads its log entries. */
export interface EntryFormat<Message, Entry> {
  readonly asEntry: (message: Message) => Entry;
  readonly slotOf: (entry: Entry) => number;
}

/** A log entry has the same bytes as a message on the network. */
export function entryCodec<Message, Entry extends Message>(
  codec: Codec<Message>,
  { asEntry, slotOf }: EntryFormat<Message, Entry>,
): EntryCodec<Entry> {
  const writer = new ByteWriter(4 * 1024);
  return {
    encode(entry) {
      writer.clear();
      writer.refersFrom = Infinity;
      codec.encode(writer, entry);
      return writer.view();
    },
    encodeParts(entry) {
      writer.clear();
      writer.refersFrom = referredBytes;
      codec.encode(writer, entry);
      return writer.parts();
    },
    decode(record) {
      const reader = new ByteReader(record);
      const message = codec.decode(reader);
      reader.end("record");
      return asEntry(message);
    },
    position: slotOf,
  };
}

export interface DriverOptions<Message, Entry extends Message, Delivery> {
  readonly role: RoleMachine<Message, Entry, Delivery>;
  readonly log: Log;
  readonly codec: EntryCodec<Entry>;
  /** May call `post`, but must leave `turn` for later. */
  readonly send: (to: Address, message: Message, mayWait?: boolean) => void;
  /** Receives the results of the role. To answer, it calls methods of the role that fill the output. */
  readonly deliver: (delivery: Delivery, out: Output<Message, Entry, Delivery>) => void;
  /** Called when one or more ticks have passed, even if the role has nothing to do. */
  readonly ticked?: () => void;
  /** Called for each message that arrives for the role. A message that it posts to the role comes first. */
  readonly heard?: ((message: Message) => void) | undefined;
  /** Called when the log failed. The role has stopped for good, and the messages that waited for a sync are dropped. */
  readonly failed: (failure: StorageError) => void;
  /** Called when an older segment cannot be read again. The role continues without it. By default, this counts as a failure. */
  readonly unreadable?: ((failure: StorageError) => void) | undefined;
  /** The size of a log segment in bytes. */
  readonly segmentBytes?: number;
}

export interface DriverCounters {
  turns: number;
  messages: number;
  entries: number;
  syncs: number;
  /** Messages that were refused because too many waited for a sync, or for too long. */
  droppedMessages: number;
}

const defaultSegmentBytes = 16 * 1024 * 1024;

/** While the disk is stalled, a segment may grow to this multiple of its size before it is replaced. */
const overfull = 4;

/**
 * After a sync has taken this long, the role takes no more messages. It would still answer heartbeats, and the others would count on
 * votes that do not come.
 */
const hangingTicks = stalledSyncMs / tickMilliseconds;

/** A sync is not delayed for more bytes than these: see `RoleMachine.syncDelayTicks`. */
const delayedBytes = 256 * 1024;

interface Arrival<Message> {
  readonly from: Address;
  readonly message: Message;
}

/** Removing files blocks the thread, so a long log loses about this many bytes in each tick. */
const trimBytes = 4 * 1024 * 1024;

export class Driver<Message, Entry extends Message, Delivery> {
  readonly #options: DriverOptions<Message, Entry, Delivery>;
  /** A segment of this size is full. */
  readonly #segmentBytes: number;
  /**
   * The size at which the present segment is full. It allows for the checkpoint at its beginning, because otherwise a
   * large checkpoint would already fill the segment.
   */
  #fullBytes: number;
  readonly #out = newOutput<Message, Entry, Delivery>();
  readonly counters: DriverCounters = { turns: 0, messages: 0, entries: 0, syncs: 0, droppedMessages: 0 };

  readonly #inbox: Arrival<Message>[] = [];
  /** Messages that wait for the running sync, and messages that wait for the next one. */
  #waiting: Envelope<Message>[] = [];
  #waitingNext: Envelope<Message>[] = [];
  #syncing = false;
  #sending = false;
  /** The ticks since the last sync began. */
  #syncTicks = 0;
  /** The number of appended bytes, and how many of them are known to be durable. */
  #loggedBytes = 0;
  #syncedBytes = 0;
  /** The number of bytes that will be durable after the running sync. */
  #syncingBytes = 0;
  /** Whether records were appended since the last sync began. */
  #unsynced = false;
  /** For how many more ticks their sync may be delayed. */
  #delayTicks = 0;
  #trimThrough = 0;
  /** The position of a durable trim that has more segments to remove, or 0. */
  #trimming = 0;
  /** False for a damaged log: the role has entries from before the damage, which could not be read again. */
  #canReadAgain = false;
  #stopped = false;
  #settling = false;

  constructor(options: DriverOptions<Message, Entry, Delivery>) {
    this.#options = options;
    this.#segmentBytes = options.segmentBytes ?? defaultSegmentBytes;
    this.#fullBytes = this.#segmentBytes;
  }

  /** Restores the state that the role persisted. Must be called once, before the first turn. */
  recover(): Recovery {
    const { role, log, codec } = this.#options;
    this.#canReadAgain = log.readOlder !== undefined;
    const recovery = log.recover(
      (record) => role.restore(codec.decode(record)),
      (through) => role.lost?.(through) === true,
      () => this.#tellRotated(),
    );
    this.#canReadAgain &&= recovery.damage === undefined;
    return recovery;
  }

  /** Puts a message in the inbox; the next turn takes it. */
  post(from: Address, message: Message): void {
    if (this.#stopped) return;
    const isFull =
      this.#syncing &&
      (this.#syncTicks > hangingTicks ||
        this.waitingMessages >= limits.waitingMessages ||
        this.#loggedBytes - this.#syncedBytes > limits.unsyncedBytes);
    if (isFull) {
      this.counters.droppedMessages += 1;
      return;
    }
    this.#options.heard?.(message);
    this.#inbox.push({ from, message });
  }

  /** Messages that wait for a sync. */
  get waitingMessages(): number {
    return this.#waiting.length + this.#waitingNext.length;
  }

  /** True when a turn has something to do. */
  get busy(): boolean {
    return this.#inbox.length > 0;
  }

  /** The number of the next ticks that `pass` may pass at once. */
  get quietTicks(): number {
    if (this.#stopped) return Infinity;
    return this.#trimming > 0 ? 0 : (this.#options.role.quietTicks ?? 0);
  }

  get isAwaiting(): boolean {
    return this.#options.role.isAwaiting === true;
  }

  pass(ticks: number): void {
    if (this.#stopped) return;
    this.#syncTicks += ticks;
    this.#options.role.pass?.(ticks);
    if (this.#delayTicks > 0) this.#passDelay(ticks);
    if (!this.#stopped) this.#options.ticked?.();
  }

  tick(): void {
    this.#syncTicks += 1;
    this.turn(this.#tick);
    if (this.#delayTicks > 0 && !this.#stopped) this.#passDelay(1);
    if (this.#trimming > 0 && !this.#stopped) this.#trim(this.#trimming);
    if (!this.#stopped) this.#options.ticked?.();
  }

  /** Calls a method of the role that fills the output, and carries the output out. */
  act(action: (out: Output<Message, Entry, Delivery>) => void): void {
    // If this is called within a turn, for example because a snapshot is immediately durable, the same turn carries out
    // the output.
    if (this.#settling && !this.#stopped) action(this.#out);
    else this.turn(action);
  }

  readonly #tick = (out: Output<Message, Entry, Delivery>): void => this.#options.role.tick(out);

  /**
   * Gives the role the messages that have arrived, and carries out its output. Most turns need only a few of these steps.
   *
   * @param first called before the messages
   */
  turn(first?: (out: Output<Message, Entry, Delivery>) => void): void {
    if (this.#stopped) return;
    // New votes would join the messages that are leaving, before their sync.
    if (this.#sending) throw new Error("turn was called from send: call it later, such as with queueMicrotask");
    const { role } = this.#options;
    const out = this.#out;
    this.counters.turns += 1;
    this.counters.messages += this.#inbox.length;
    try {
      first?.(out);
      for (const { from, message } of this.#inbox) role.step(from, message, out);
      // No message can have arrived during the loop, not even one from the role itself, because its messages leave only
      // at the end of the turn.
      if (this.#inbox.length > 0) empty(this.#inbox);
      role.flush(out);
      if (out.deliver.length > 0) this.#deliver(out);
      // A delivery may fail because of the host's own storage. Then later messages must not be sent.
      if (this.#stopped) return;
      if (out.send.length > 0) this.#leave(out.send);
      if (out.persist.length > 0 || out.sendAfterPersist.length > 0 || out.trimThrough > 0) this.#persist(out);
    } catch (failure) {
      // An exception means a broken invariant, so no further message of this role can be trusted.
      this.stop();
      throw failure;
    }
  }

  /** Stops the role and drops its waiting messages. The owner of the log closes it. */
  stop(): void {
    this.#stopped = true;
    empty(this.#inbox);
    this.#waiting = [];
    this.#waitingNext = [];
  }

  #deliver(out: Output<Message, Entry, Delivery>): void {
    this.#settling = true;
    // A delivery may add to the output, including more deliveries, so the array may grow during this loop.
    for (const delivery of out.deliver) if (!this.#stopped) this.#options.deliver(delivery, out);
    this.#settling = false;
    empty(out.deliver);
  }

  #persist(out: Output<Message, Entry, Delivery>): void {
    if (out.persist.length > 0) {
      try {
        for (const entry of out.persist) this.#append(entry);
      } catch (failure) {
        this.#fail(failure);
        return;
      }
      if (!this.#unsynced) this.#delayTicks = this.#options.role.syncDelayTicks ?? 0;
      this.#unsynced = true;
      this.counters.entries += out.persist.length;
      empty(out.persist);
    }
    if (out.sendAfterPersist.length > 0) {
      for (const envelope of out.sendAfterPersist) this.#waitingNext.push(envelope);
      empty(out.sendAfterPersist);
    }
    this.#trimThrough = Math.max(this.#trimThrough, out.trimThrough);
    out.trimThrough = 0;
    if (!this.#syncing) this.#sync();
  }

  #append(entry: Entry): void {
    const { codec, log } = this.#options;
    const position = codec.position(entry);
    if (log.appendParts === undefined || codec.encodeParts === undefined) {
      const record = codec.encode(entry);
      this.#loggedBytes += record.length;
      log.append(record, position);
      return;
    }
    const parts = codec.encodeParts(entry);
    for (const { length } of parts) this.#loggedBytes += length;
    log.appendParts(parts, position);
  }

  #passDelay(ticks: number): void {
    this.#delayTicks -= ticks;
    if (this.#unsynced && !this.#syncing) this.#sync();
  }

  /** Begins a sync if records were appended, unless it may be delayed. Without such records, waiting messages may leave. */
  #sync(): void {
    if (!this.#unsynced) {
      this.#release();
      return;
    }
    const mayDelay = this.#delayTicks > 0 && this.#waitingNext.length === 0 && this.#trimThrough === 0;
    if (mayDelay && this.#loggedBytes - this.#syncedBytes < delayedBytes) return;
    this.#delayTicks = 0;
    this.#syncing = true;
    this.#syncTicks = 0;
    this.#unsynced = false;
    const waiting = this.#waiting;
    this.#waiting = this.#waitingNext;
    this.#waitingNext = waiting;
    this.counters.syncs += 1;
    this.#syncingBytes = this.#loggedBytes;
    this.#options.log.sync(this.#synced);
  }

  readonly #synced = (failure?: StorageError): void => {
    this.#syncing = false;
    if (this.#stopped) return;
    if (failure !== undefined) {
      this.stop();
      this.#options.failed(failure);
      return;
    }
    this.#syncedBytes = this.#syncingBytes;
    this.#leave(this.#waiting);
    // A full segment is replaced even while messages wait, because under load some always do.
    const { log } = this.#options;
    const { segmentBytes } = log;
    const isFull = segmentBytes >= this.#fullBytes && (segmentBytes >= overfull * this.#fullBytes || !log.isStalled);
    if (isFull && !this.#rotate()) return;
    if (this.#unsynced || this.#waitingNext.length > 0 || this.#trimThrough > 0) this.#sync();
  };

  /** Called when all appended records are durable: sends the waiting messages and removes trimmed segments. */
  #release(): void {
    if (this.#waitingNext.length > 0) this.#leave(this.#waitingNext);
    if (this.#trimThrough === 0) return;
    this.#trim(Math.max(this.#trimThrough, this.#trimming));
    this.#trimThrough = 0;
  }

  #trim(position: number): void {
    const { log } = this.#options;
    const before = log.sizeBytes;
    try {
      log.trim(position, trimBytes);
      this.#trimming = before - log.sizeBytes >= trimBytes ? position : 0;
    } catch (failure) {
      this.#fail(failure);
    }
  }

  /** Begins a new segment, which makes all appended records durable. Returns false if that failed. */
  #rotate(): boolean {
    const { log, role, codec } = this.#options;
    try {
      log.rotate(role.checkpoint().map((entry) => new Uint8Array(codec.encode(entry))));
      this.#fullBytes = Math.max(this.#segmentBytes, 2 * log.segmentBytes);
      this.#unsynced = false;
      this.#syncedBytes = this.#loggedBytes;
      this.#tellRotated();
      return true;
    } catch (failure) {
      this.#fail(failure);
      return false;
    }
  }

  #tellRotated(): void {
    if (this.#canReadAgain) this.#options.role.rotated?.((slot, skipped) => this.#olderEntries(slot, skipped));
  }

  *#olderEntries(slot: number, skipped?: number): Generator<readonly Entry[], void> {
    const { log, codec, unreadable } = this.#options;
    try {
      for (const records of log.readOlder?.(slot, skipped) ?? []) yield records.map((record) => codec.decode(record));
    } catch (failure) {
      if (unreadable !== undefined && isStorageError(failure)) unreadable(failure);
      else this.#fail(failure);
    }
  }

  #leave(envelopes: Envelope<Message>[]): void {
    this.#sending = true;
    try {
      for (const { to, message, mayWait } of envelopes) this.#options.send(to, message, mayWait);
    } finally {
      this.#sending = false;
    }
    empty(envelopes);
  }

  #fail(failure: unknown): void {
    // After any failure, the role may know more than its log has.
    this.stop();
    if (!isStorageError(failure)) throw failure;
    this.#options.failed(failure);
  }
}

function isStorageError(failure: unknown): failure is StorageError {
  return failure instanceof Error && failure.name === "StorageError";
}
