/**
 * Runs the drivers of one thread, browser page or simulated process. A host opens the frames that arrive, lets each
 * driver take a turn, and sends the messages of a turn as one frame for each destination.
 */
import { empty, roleOf, type Address } from "@synod/protocol/internal";
import type { Endpoint, Transport } from "@synod/transports";
import { DecodeError, FrameReader, FrameWriter, type Codec, type Slab } from "@synod/wire/internal";

/** An actor that a host runs: a driver with its role, or a client. */
export interface HostedActor<Message> {
  post(from: Address, message: Message): void;
  readonly busy: boolean;
  turn(): void;
  tick(): void;
  /** The number of the next ticks in which it has nothing to do unless a message arrives; 0 by default. */
  readonly quietTicks?: number;
  /** Passes at most `quietTicks` ticks at once. */
  pass?(ticks: number): void;
  /** Whether it needs an answer soon, so that each message must wake the thread, even one that may wait. */
  readonly isAwaiting?: boolean;
}

export interface HostOptions<Message> {
  readonly transport: Transport;
  readonly codec: Codec<Message>;
  /** The group whose frames this host accepts. Several groups may share a process. */
  readonly group: number;
  /** Whether frames have a checksum. Frames that leave the process need one. */
  readonly checksum: boolean;
  /** The largest frame, if the receivers accept less than usual. */
  readonly frameBytes?: number;
  /** Frames that stay within the process are copied into this memory. */
  readonly slab?: Slab;
  /** Whether the transport copies a frame before `send` returns. Then the host can reuse its buffer. */
  readonly lends?: boolean;
  /** The endpoint of an address. */
  readonly route: (address: Address) => Endpoint;
  /** Another thread of this process, which reaches all others only through this host. Its frames have no checksum. */
  readonly inner?: { readonly endpoint: Endpoint; readonly transport: Transport };
  /** Whether a sender may send this message, for hosts that restrict their senders. Other messages are dropped. */
  admits?(from: Address, message: Message): boolean;
  /** Whether a message for another host is dropped. */
  drops?(to: Address, message: Message): boolean;
  /** Called for each message that leaves this host. */
  leaves?(to: Address, message: Message): void;
  /** Whether the host holds back a message that may wait. It leaves with the next other one for its endpoint, or with the next tick. */
  readonly holds?: (message: Message) => boolean;
  /** Runs a turn soon, when everything that has arrived by now is in the inboxes. */
  readonly later: (turn: () => void) => void;
  /** Whether the present turn has taken too long. The actors then continue in the next one. */
  readonly isOverdue?: () => boolean;
}

export interface HostCounters {
  frames: number;
  /**
   * Frames that were refused because their bytes were invalid, or because the sender does not belong to the endpoint
   * from which the frame came.
   */
  refusedFrames: number;
  /** Messages that were refused because their sender must not send them. */
  refusedMessages: number;
  /** Messages for an address that this host does not have. */
  strayMessages: number;
  /** Messages that the actors have sent, including those to each other. */
  sentMessages: number;
}

/**
 * After this many ticks, the host frees the buffers of destinations without waiting messages, because clients come and
 * go.
 */
const keptTicks = 1000;

/**
 * With more destinations, a large frame for a client leaves at once, and its buffer is freed. Otherwise each client would keep a buffer
 * as large as its largest answer, and the time for sending would not count towards the time slice of the reads.
 */
const fewDestinations = 16;
const largeBytes = 64 * 1024;

/** How often actors of one host may answer each other within a turn before other hosts take theirs. */
const maxRounds = 16;

interface Attached<Message> {
  readonly actor: HostedActor<Message>;
  /** Whether the actor may have something to do. Otherwise it is skipped. */
  isCalled: boolean;
}

export class Host<Message> {
  readonly #options: HostOptions<Message>;
  readonly #actors = new Map<Address, Attached<Message>>();
  /** Whether an actor was called since the last round began. */
  #hasCalls = false;
  readonly #outgoing = new Map<Endpoint, FrameWriter<Message>>();
  /** The endpoints for which a frame was begun in this turn. */
  readonly #begun: Endpoint[] = [];
  /** The endpoints whose frames are held back. */
  readonly #held = new Set<Endpoint>();
  #scheduled = false;
  #ticks = 0;
  readonly counters: HostCounters = {
    frames: 0,
    refusedFrames: 0,
    refusedMessages: 0,
    strayMessages: 0,
    sentMessages: 0,
  };

  constructor(options: HostOptions<Message>) {
    this.#options = options;
    this.#receive(options.transport, options.checksum);
    if (options.inner !== undefined) this.#receive(options.inner.transport, false);
  }

  attach(address: Address, actor: HostedActor<Message>): void {
    this.#actors.set(address, { actor, isCalled: true });
    this.#hasCalls = true;
  }

  detach(address: Address): void {
    this.#actors.delete(address);
  }

  /**
   * Adds a message to the frame for its destination. A message for an actor of this host goes directly to its inbox.
   *
   * @param mayWait whether a sleeping receiver need not wake for the message
   */
  send(from: Address, to: Address, message: Message, mayWait = false): void {
    this.counters.sentMessages += 1;
    const here = this.#actors.get(to);
    if (here !== undefined) {
      here.actor.post(from, message);
      this.#hasCalls = here.isCalled = true;
    } else if (this.#options.drops?.(to, message) !== true) {
      this.#options.leaves?.(to, message);
      const endpoint = this.#options.route(to);
      const writer = this.#outgoing.get(endpoint) ?? this.#newWriter(endpoint);
      if (writer.count === 0 || this.#held.delete(endpoint)) this.#begun.push(endpoint);
      if (writer.count === 0) writer.mayWait = true;
      writer.mayWait &&= mayWait && this.#options.holds?.(message) !== false;
      if (!writer.add(from, to, message)) {
        // The frame is full, so it is sent, and the message begins the next one.
        this.#leave(endpoint, writer);
        writer.add(from, to, message);
      }
      if (this.#outgoing.size > fewDestinations && writer.sizeBytes >= largeBytes && roleOf(to) === "client") {
        this.#leave(endpoint, writer);
        this.#outgoing.delete(endpoint);
      }
    }
    if (!this.#scheduled) this.#schedule();
  }

  /** The number of endpoints for which the host keeps a buffer. */
  get destinations(): number {
    return this.#outgoing.size;
  }

  /** Schedules a turn of the actor with this address; without one, of all that are busy. */
  wake(address?: Address): void {
    if (address === undefined) {
      for (const each of this.#actors.values()) if (each.actor.busy) this.#hasCalls = each.isCalled = true;
    } else {
      const here = this.#actors.get(address);
      if (here !== undefined) this.#hasCalls = here.isCalled = true;
    }
    if (this.#hasCalls && !this.#scheduled) this.#schedule();
  }

  /** Sends the frames collected so far, so that receivers need not wait while this thread is busy. */
  flush(): void {
    for (const endpoint of this.#begun) {
      const writer = this.#outgoing.get(endpoint);
      if (writer === undefined || writer.count === 0) continue;
      if (writer.mayWait && this.#options.holds !== undefined) this.#held.add(endpoint);
      // The endpoint cannot be reached, so its buffer is freed. It may be a client that has left.
      else if (!this.#leave(endpoint, writer)) this.#outgoing.delete(endpoint);
    }
    empty(this.#begun);
  }

  #releaseHeld(): void {
    for (const endpoint of this.#held) {
      const writer = this.#outgoing.get(endpoint);
      if (writer !== undefined) this.#leave(endpoint, writer);
    }
    this.#held.clear();
  }

  /** The number of the next ticks in which no actor has anything to do unless a message arrives. */
  get quietTicks(): number {
    if (this.#held.size > 0) return 0;
    let quiet = Infinity;
    for (const { actor } of this.#actors.values()) quiet = Math.min(quiet, actor.quietTicks ?? 0);
    return quiet;
  }

  /** Whether an actor needs an answer soon. */
  get isAwaiting(): boolean {
    for (const { actor } of this.#actors.values()) if (actor.isAwaiting === true) return true;
    return false;
  }

  /** Passes ticks to every actor: the first one, and those later ones in which an actor may have something to do. */
  tick(ticks = 1): void {
    if (this.#held.size > 0) this.#releaseHeld();
    for (let left = ticks; left > 0;) {
      for (const { actor } of this.#actors.values()) actor.tick();
      this.#count(1);
      left -= 1;
      const quiet = left === 0 ? 0 : Math.min(left, this.quietTicks);
      if (quiet > 0) this.pass(quiet);
      left -= quiet;
    }
  }

  /** Passes at most `quietTicks` ticks at once. */
  pass(ticks: number): void {
    for (const { actor } of this.#actors.values()) actor.pass?.(ticks);
    this.#count(ticks);
  }

  /** Counts ticks. When `keptTicks` have passed, frees the buffers of destinations without waiting messages. */
  #count(ticks: number): void {
    this.#ticks += ticks;
    if (this.#ticks < keptTicks) return;
    this.#ticks = 0;
    for (const [endpoint, writer] of this.#outgoing) if (writer.count === 0) this.#outgoing.delete(endpoint);
  }

  /** @returns false when the frame was dropped */
  #leave(endpoint: Endpoint, writer: FrameWriter<Message>): boolean {
    const { transport } = endpoint === this.#options.inner?.endpoint ? this.#options.inner : this.#options;
    if (transport.sendParts === undefined) return transport.send(endpoint, writer.take());
    return transport.sendParts(endpoint, writer.takeParts(), writer.mayWait);
  }

  #newWriter(endpoint: Endpoint): FrameWriter<Message> {
    const { codec, group, inner, slab, lends, frameBytes } = this.#options;
    const checksum = this.#options.checksum && endpoint !== inner?.endpoint;
    const writer = new FrameWriter(codec, { group, checksum, slab, lends, frameBytes });
    this.#outgoing.set(endpoint, writer);
    return writer;
  }

  /** Whether an address belongs to the endpoint that uses it as a sender. So no role can pretend to be another one. */
  protected livesAt(address: Address, endpoint: Endpoint): boolean {
    return this.#options.route(address) === endpoint;
  }

  #receive(transport: Transport, requireChecksum: boolean): void {
    const { codec, group } = this.#options;
    const reader = new FrameReader(codec, { group, requireChecksum, isSender: this.livesAt.bind(this) });
    transport.receive((frame, source, references) => {
      this.counters.frames += 1;
      try {
        reader.read(frame, this.#take, source, references);
      } catch (failure) {
        if (!(failure instanceof DecodeError)) throw failure;
        // The network may damage a frame, and a faulty node may write anything. The protocol treats such a frame as lost.
        this.counters.refusedFrames += 1;
      }
      if (!this.#scheduled) this.#schedule();
    });
  }

  readonly #take = (from: Address, to: Address, message: Message): void => {
    const here = this.#actors.get(to);
    if (this.#options.admits?.(from, message) === false) this.counters.refusedMessages += 1;
    else if (here !== undefined) {
      here.actor.post(from, message);
      this.#hasCalls = here.isCalled = true;
    } else if (this.#relays(from, to)) this.send(from, to, message);
    else this.counters.strayMessages += 1;
  };

  /** Whether a message goes from the inner thread to another endpoint, or back. */
  #relays(from: Address, to: Address): boolean {
    const { inner, route } = this.#options;
    return inner !== undefined && (route(from) === inner.endpoint) !== (route(to) === inner.endpoint);
  }

  #schedule(): void {
    this.#scheduled = true;
    this.#options.later(this.#turn);
  }

  /**
   * Lets the actors take turns, in the order in which they joined the host, until none has anything to do. Messages that they
   * send meanwhile leave at the end, so they need no turn of their own.
   */
  readonly #turn = (): void => {
    try {
      for (let round = 0; this.#hasCalls && round < maxRounds; round++) {
        if (round > 0 && this.#options.isOverdue?.() === true) break;
        this.#hasCalls = false;
        for (const each of this.#actors.values()) {
          if (!each.isCalled) continue;
          each.isCalled = false;
          each.actor.turn();
        }
      }
      this.flush();
    } finally {
      this.#scheduled = false;
      if (this.#hasCalls) this.#schedule();
    }
  };
}
