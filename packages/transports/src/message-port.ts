/**
 * Carries frames between the threads of one process. A path has a ring of shared memory in each direction, and a
 * message port for frames that do not fit into the ring, and for waking a receiver that sleeps in its event loop. A path
 * without rings uses the port alone.
 *
 * The queue of a port is unlimited, so each path has a limit of its own: both ends share memory in which each counts
 * the bytes that it has taken. A sender compares this with what it has sent, and drops what exceeds the limit.
 */
import { limits } from "@synod/protocol";
import { joinedParts, referredBytes, type Reference } from "@synod/wire/internal";
import { setImmediate } from "node:timers";
import { MessageChannel, receiveMessageOnPort, type MessagePort } from "node:worker_threads";
import { Bell } from "./bell.ts";
import { postFrame } from "./posted-frame.ts";
import { newRing, RingReader, RingWriter } from "./ring.ts";
import { SharedPartsReceiver, SharedPartsSender, type ReferringFrame } from "./shared-parts.ts";
import { newTransportCounters, type Endpoint, type TakeFrame, type Transport } from "./transport.ts";

/** One end of a path between two endpoints. It can be posted to a thread, with its port in the transfer list. */
export interface PathEnd {
  readonly port: MessagePort;
  /**
   * Counters of 32 bits: the bytes that each side has taken by the port, modulo 2^32, and those that frames in the ring have
   * referred to.
   */
  readonly flow: SharedArrayBuffer;
  /** The index of the counters and of the ring that this end writes. */
  readonly side: 0 | 1;
  /** The rings, if frames travel through shared memory. */
  readonly rings?: readonly [SharedArrayBuffer, SharedArrayBuffer];
}

/** How frames travel between threads: through shared memory, or only through message ports. */
export type PathKind = "memory" | "port";

export interface PathOptions {
  /** "memory" by default. */
  readonly by?: PathKind | undefined;
}

/** The size of a ring, which must be a power of two. The system allocates memory only for pages that are used. */
const ringBytes = 256 * 1024;

/** A new path, as its two ends. */
export function newPath({ by = "memory" }: PathOptions = {}): readonly [PathEnd, PathEnd] {
  const { port1, port2 } = new MessageChannel();
  const flow = new SharedArrayBuffer(4 * Uint32Array.BYTES_PER_ELEMENT);
  const rings = by === "port" ? {} : { rings: [newRing(ringBytes), newRing(ringBytes)] as const };
  return [
    { port: port1, flow, side: 0, ...rings },
    { port: port2, flow, side: 1, ...rings },
  ];
}

/**
 * A port message that contains no frame, and only wakes the receiver: it must look at the ring. A message with the
 * memory of a bell means that this bell must be rung from now on.
 */
const wake = true;

/** A receiver is woken even for frames that may wait when this many bytes wait. */
const sleptThroughBytes = 16 * 1024;

export interface MessagePortOptions {
  /** The limit for bytes that were sent to an endpoint and are not taken yet. Frames above it are dropped. */
  readonly pathBytes?: number;
  /** The memory of the bell that wakes this thread, if other parts of the thread use the same bell. */
  readonly bell?: SharedArrayBuffer;
}

export class MessagePortTransport implements Transport {
  readonly counters = newTransportCounters();
  readonly #pathBytes: number;
  readonly #paths = new Map<Endpoint, Path>();
  readonly #bell: Bell;
  #take: TakeFrame | undefined;
  #referenced = true;
  #closed = false;
  /** Whether the rings will be read again in the next turn of the event loop. */
  #looking = false;
  /** Whether the thread sleeps in its event loop, until a port message wakes it. */
  #sleeping = false;

  constructor({ pathBytes = limits.pathBytes, bell }: MessagePortOptions = {}) {
    this.#pathBytes = pathBytes;
    this.#bell = new Bell(bell);
    this.#bell.sleeps();
  }

  /** Opens the path to an endpoint, replacing an existing one. When the other end closes a path, it is dropped. */
  connect(endpoint: Endpoint, end: PathEnd): void {
    this.disconnect(endpoint);
    if (this.#closed) {
      end.port.close();
      return;
    }
    const path = new Path(endpoint, end);
    this.#paths.set(endpoint, path);
    end.port.postMessage(this.#bell.memory);
    end.port.on("close", () => {
      if (this.#paths.get(endpoint) === path) this.disconnect(endpoint);
      else this.#heed();
    });
    if (this.#take !== undefined) this.#listen(path);
  }

  disconnect(endpoint: Endpoint): void {
    this.#paths.get(endpoint)?.close();
    this.#paths.delete(endpoint);
    this.#heed();
  }

  send(to: Endpoint, frame: Uint8Array<ArrayBuffer>): boolean {
    return this.sendParts(to, [frame], false, frame);
  }

  /** @param owned the same frame in a buffer that may be transferred, if there is one */
  sendParts(to: Endpoint, parts: readonly Uint8Array[], mayWait = false, owned?: Uint8Array<ArrayBuffer>): boolean {
    if (this.#sleeping) this.#heed();
    let sizeBytes = 0;
    for (const { length } of parts) sizeBytes += length;
    if (this.#paths.get(to)?.post(parts, sizeBytes, this.#pathBytes, mayWait, owned) !== true) {
      this.counters.droppedFrames += 1;
      return false;
    }
    this.counters.sentFrames += 1;
    this.counters.sentBytes += sizeBytes;
    return true;
  }

  receive(take: TakeFrame): void {
    const first = this.#take === undefined;
    this.#take = take;
    // Frames that arrived before now have waited in the ports, and count as not taken.
    if (first) for (const path of this.#paths.values()) this.#listen(path);
    this.#look();
  }

  /**
   * For a thread with nothing else to do: takes the frames that have arrived. If there are none, it sleeps until
   * another thread rings or the time is over, without serving the event loop.
   *
   * @param isAwaiting whether it wakes even for frames that may wait
   * @returns whether frames have arrived; if not, the thread must serve its event loop before the next call
   */
  rest(milliseconds: number, isAwaiting = true): boolean {
    this.#sleeping = false;
    if (this.#drain()) return true;
    if (milliseconds <= 0) return false;
    this.#bell.wait(milliseconds, () => this.#hasFrames(), isAwaiting);
    if (this.#drain()) return true;
    this.#bell.followsCall();
    return false;
  }

  /**
   * Called after `rest`, when the thread returns to its event loop: until the next `rest`, new frames wake it there.
   */
  doze(): void {
    this.#look();
  }

  /**
   * For a thread that has had frames for a while: whether another thread waits for its event loop. Then it must return
   * there.
   */
  followsCall(): boolean {
    return this.#bell.followsCall();
  }

  /** Open paths keep the process or thread alive while there is a receiver. This is the default. */
  ref(): void {
    this.#referenced = true;
    if (this.#take !== undefined) for (const { port } of this.#paths.values()) port.ref();
  }

  /** Open paths no longer keep the process or thread alive. */
  unref(): void {
    this.#referenced = false;
    for (const { port } of this.#paths.values()) port.unref();
  }

  close(): void {
    this.#closed = true;
    for (const endpoint of [...this.#paths.keys()]) this.disconnect(endpoint);
  }

  #listen(path: Path): void {
    const { port } = path;
    port.on("message", (arrival: unknown) => {
      if (path.closed || path.keep(arrival)) return;
      if (arrival instanceof Uint8Array) {
        // Frames sent before this message are in the ring.
        this.#drain([path]);
        path.take(arrival.length);
        this.#arrive(path, arrival);
      } else if (arrival === wake && path.hasRings) this.#look();
      else this.counters.refusedFrames += 1;
    });
    port.on("messageerror", () => {
      this.counters.refusedFrames += 1;
    });
    // Adding a listener makes the port keep the thread alive.
    if (!this.#referenced) port.unref();
  }

  /**
   * If the thread has been woken, reads the rings in the next turn, without waiting for the port message. Only the first
   * thread that rings sends this message, and it may be lost if that thread ends.
   */
  #heed(): void {
    if (!this.#sleeping || !this.#bell.isAwake || this.#looking) return;
    this.#sleeping = false;
    this.#lookSoon();
  }

  /** Takes the frames in the rings, a part in each turn of the event loop, and goes to sleep when there are no more. */
  readonly #look = (): void => {
    if (this.#looking || this.#closed) return;
    this.#sleeping = false;
    this.#bell.wakes();
    const isIdle = !this.#drain();
    if (isIdle) this.#bell.sleeps();
    this.#sleeping = isIdle && !this.#hasFrames();
    if (!this.#sleeping) this.#lookSoon();
  };

  #lookSoon(): void {
    this.#looking = true;
    setImmediate(() => {
      this.#looking = false;
      this.#look();
    });
  }

  #hasFrames(): boolean {
    for (const path of this.#paths.values()) if (path.hasFrames) return true;
    return false;
  }

  /** Takes the frames in the rings of some paths. @returns whether there were any */
  #drain(paths: Iterable<Path> = this.#paths.values()): boolean {
    if (this.#take === undefined) return false;
    let some = false;
    for (const path of paths) {
      // The receiver of a frame may close the path, so the reader is looked up again for each frame.
      for (let next = path.reader?.read(); next !== undefined; next = path.reader?.read()) {
        some = true;
        if (path.reader?.mark === 0) this.#arrive(path, next);
        else this.#arriveReferring(path, next);
      }
    }
    return some;
  }

  #arriveReferring(path: Path, shortened: Uint8Array): void {
    const restored = path.restore(shortened);
    if (restored === undefined) {
      this.counters.refusedFrames += 1;
      return;
    }
    const { frame, references, sizeBytes } = restored;
    this.#arrive(path, frame, sizeBytes, references);
  }

  #arrive(path: Path, frame: Uint8Array, sizeBytes = frame.length, references?: readonly Reference[]): void {
    this.counters.receivedFrames += 1;
    this.counters.receivedBytes += sizeBytes;
    this.#take?.(frame, path.endpoint, references);
  }
}

/** An open path, seen from this end. */
class Path {
  readonly endpoint: Endpoint;
  readonly port: MessagePort;
  readonly #taken: Uint32Array<SharedArrayBuffer>;
  readonly #here: number;
  readonly #there: number;
  readonly #writer: RingWriter | undefined;
  /** Undefined when the path has no rings, or is closed. */
  reader: RingReader | undefined;
  /** The bell of the other end, once it is known. */
  #bell: Bell | undefined;
  /** Bytes sent through the port. */
  #sentBytes: number;
  /** Bytes that frames in the ring have referred to. */
  #referredBytes: number;
  readonly #sender = new SharedPartsSender((buffer) => this.port.postMessage([buffer]));
  readonly #receiver = new SharedPartsReceiver();
  #closed = false;

  constructor(endpoint: Endpoint, { port, flow, side, rings }: PathEnd) {
    this.endpoint = endpoint;
    this.port = port;
    this.#taken = new Uint32Array(flow);
    this.#here = side;
    this.#there = 1 - side;
    this.#sentBytes = Atomics.load(this.#taken, this.#there);
    this.#referredBytes = Atomics.load(this.#taken, this.#there + 2);
    if (rings === undefined) return;
    const [first, second] = rings;
    this.#writer = new RingWriter(side === 0 ? first : second);
    this.reader = new RingReader(side === 0 ? second : first);
  }

  get closed(): boolean {
    return this.#closed;
  }

  get hasRings(): boolean {
    return this.reader !== undefined;
  }

  get hasFrames(): boolean {
    return this.reader?.isEmpty === false;
  }

  /**
   * Sends a frame of `sizeBytes` bytes.
   *
   * @param mostBytes the limit for bytes that the other end has not taken yet
   * @param owned the same frame in a buffer that may be transferred
   * @returns false when the frame would exceed the limit
   */
  post(
    parts: readonly Uint8Array[],
    sizeBytes: number,
    mostBytes: number,
    mayWait: boolean,
    owned: Uint8Array<ArrayBuffer> | undefined,
  ): boolean {
    // The counters wrap around at 2^32, and their differences remain correct.
    const inPort = (this.#sentBytes - Atomics.load(this.#taken, this.#there)) >>> 0;
    const referredTo = (this.#referredBytes - Atomics.load(this.#taken, this.#there + 2)) >>> 0;
    const inRing = this.#writer?.waitingBytes ?? 0;
    if (inPort + referredTo + inRing + sizeBytes > mostBytes) return false;
    // If the port still contains a frame, this frame must follow it through the port, so that they arrive in order.
    const ring = inPort === 0 ? this.#writer : undefined;
    if (ring && (sizeBytes < referredBytes ? ring.write(parts, sizeBytes) : this.#refer(ring, parts, sizeBytes))) {
      const canWait = mayWait && inRing + referredTo < sleptThroughBytes;
      if (this.#bell?.ring(canWait) !== false) this.port.postMessage(wake);
      return true;
    }
    this.#sentBytes = (this.#sentBytes + sizeBytes) >>> 0;
    postFrame(this.port, owned ?? joinedParts(parts));
    this.#bell?.callToLoop();
    return true;
  }

  /** Writes a long frame with references in place of its shared parts. @returns false when it does not fit into the ring */
  #refer(writer: RingWriter, parts: readonly Uint8Array[], sizeBytes: number): boolean {
    const shortened = this.#sender.shorten(parts, sizeBytes);
    if (!writer.write(shortened.parts, shortened.sizeBytes, shortened.references)) return false;
    this.#referredBytes = (this.#referredBytes + shortened.referredBytes) >>> 0;
    return true;
  }

  /**
   * Keeps a buffer that frames in the ring refer to, and the other end's bell. @returns false for any other message, which
   * must be handled now
   */
  keep(arrival: unknown): boolean {
    if (arrival instanceof SharedArrayBuffer) this.#bell = new Bell(arrival);
    else if (this.reader !== undefined && Array.isArray(arrival) && arrival[0] instanceof SharedArrayBuffer) {
      this.#receiver.add(arrival[0]);
    } else return false;
    return true;
  }

  /** The frame that was read last, with the parts that it refers to; undefined when the other end has not sent them. */
  restore(shortened: Uint8Array): ReferringFrame | undefined {
    // While a thread sleeps in `rest`, its event loop does not deliver port messages, so they are fetched here.
    const restored = this.#receiver.restore(shortened, this.reader?.mark ?? 0, () => {
      const received: { readonly message: unknown } | undefined = receiveMessageOnPort(this.port);
      if (received !== undefined) this.keep(received.message);
      return received !== undefined;
    });
    if (restored !== undefined) Atomics.add(this.#taken, this.#here + 2, restored.referredBytes);
    return restored;
  }

  /** Counts bytes that arrived through the port as taken. */
  take(sizeBytes: number): void {
    Atomics.add(this.#taken, this.#here, sizeBytes);
  }

  close(): void {
    this.#closed = true;
    this.reader = undefined;
    this.port.close();
  }
}
