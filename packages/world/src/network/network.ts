/** The simulated network between endpoints. Its faults delay, lose, duplicate, damage or hold back frames. */
import { nodeOf, roleOf, type Address } from "@synod/protocol";
import { newTransportCounters, type Endpoint, type TakeFrame, type Transport } from "@synod/transports/internal";
import type { Reference } from "@synod/wire";
import { SharedPath } from "./shared-memory.ts";
import type { Clock } from "../base/clock.ts";
import { damageFrame } from "./damage.ts";
import type { Randomness } from "../base/randomness.ts";
import type { Tally } from "../base/tally.ts";

/** A temporary fault of the network. Several faults can be active at the same time. */
export interface NetworkFault {
  /** The name under which its effects are counted. */
  readonly name: string;
  /** Only frames from or to these nodes are affected; all if this is missing. */
  readonly nodes?: readonly number[];
  /** Whether frames from one node to another are lost. A client counts as part of the node at its site, or of none. */
  readonly cuts?: (from: number, to: number) => boolean;
  /** Whether frames are held back until the fault ends, instead of being lost. */
  readonly clogs?: (from: number, to: number) => boolean;
  /** Whether messages of a kind are held back until the fault ends, while the others pass. */
  readonly holdsBack?: (from: number, to: number, kind: string) => boolean;
  /** The probabilities that a frame is lost, delivered twice, or damaged. */
  readonly loss?: number;
  readonly duplication?: number;
  readonly corruption?: number;
  /**
   * Half of the frames take this much longer, one in ten 9 times as much, one in a hundred 99 times as much. Their
   * order stays the same.
   */
  readonly delayMicroseconds?: number;
  /** Frames take up to this much longer, and can overtake each other. */
  readonly jitterMicroseconds?: number;
}

/** How long a frame takes without faults, in microseconds. */
export interface Latency {
  readonly least: number;
  readonly most: number;
}

export interface NetworkOptions {
  readonly clock: Clock;
  readonly randomness: Randomness;
  readonly faults: Tally;
  readonly latency: Latency;
  /** Called for each frame that arrives, before it is opened. */
  readonly arrived: (from: Endpoint, to: Endpoint, frame: Uint8Array, references: readonly Reference[]) => void;
  /** Whether all endpoints share memory; by default not. */
  readonly sharesMemory?: boolean;
  /**
   * The node near which a client is. Partitions that isolate this node also isolate the client. Undefined when no
   * partition affects the client.
   */
  readonly siteOf?: ((client: Address) => number | undefined) | undefined;
}

interface Clogged {
  readonly path: Path;
  readonly frame: Uint8Array;
}

/** The path from one endpoint to another. */
interface Path {
  readonly from: Endpoint;
  readonly to: Endpoint;
  /** When the last of its frames arrives. */
  lastArrival: number;
  shared?: SharedPath;
}

/** The longest delay of a frame, in microseconds. */
const mostDelayMicroseconds = 2_000_000;
/** Delays above this are counted, in microseconds. */
const slowMicroseconds = 1000;
/** The possible delays of the copy of a frame, in microseconds. */
const secondArrivals: readonly number[] = [100, 20_000, 1_000_000];
/** How many frames one fault holds back. Further ones are lost, as on a full path. */
const mostClogged = 4096;

const none: readonly Reference[] = [];

export class Network {
  readonly #options: NetworkOptions;
  readonly #receivers = new Map<Endpoint, TakeFrame>();
  readonly #paths = new Map<Endpoint, Map<Endpoint, Path>>();
  /** The active faults, with the frames that each holds back. */
  readonly #faults = new Map<NetworkFault, Clogged[]>();
  readonly #damaged = new WeakSet<Uint8Array>();
  readonly #impersonating = new WeakSet<Uint8Array>();
  /** The parts of frames that stay in shared memory. */
  readonly #references = new WeakMap<Uint8Array, readonly Reference[]>();
  readonly sharesMemory: boolean;

  constructor(options: NetworkOptions) {
    this.#options = options;
    this.sharesMemory = options.sharesMemory ?? false;
  }

  /** Creates the transport of an endpoint, and replaces the previous one. */
  connect(endpoint: Endpoint): Transport {
    const counters = newTransportCounters();
    let closed = false;
    const pathTo = (to: Endpoint): Path => this.#path(endpoint, to);
    const send = (to: Endpoint, frame: Uint8Array): boolean => {
      if (closed) return false;
      counters.sentFrames += 1;
      counters.sentBytes += frame.length;
      this.#send(pathTo(to), frame);
      return true;
    };
    const sendParts = (to: Endpoint, parts: readonly Uint8Array[]): boolean => {
      const { frame, references } = (pathTo(to).shared ??= new SharedPath()).carry(parts);
      if (references.length > 0) this.#references.set(frame, references);
      return send(to, frame);
    };
    return {
      counters,
      send,
      ...(this.sharesMemory && { sendParts }),
      receive: (take) => {
        this.#receivers.set(endpoint, take);
      },
      close: () => {
        if (!closed) this.#receivers.delete(endpoint);
        closed = true;
      },
    };
  }

  /** Begins a fault. The returned function ends it. */
  begin(fault: NetworkFault): () => void {
    this.#faults.set(fault, []);
    return () => {
      const clogged = this.#faults.get(fault) ?? [];
      this.#faults.delete(fault);
      for (const { path, frame } of clogged) this.#send(path, frame);
    };
  }

  /** Whether a fault takes a message between two nodes. It then travels later, in a frame of its own. */
  holdsBack(from: Endpoint, to: Endpoint, kind: string, frameOf: () => Uint8Array): boolean {
    for (const [fault, clogged] of this.#faults) {
      if (fault.holdsBack?.(nodeOf(from), nodeOf(to), kind) !== true || nodeOf(from) === nodeOf(to)) continue;
      this.#options.faults.count(fault.name);
      if (clogged.length < mostClogged) clogged.push({ path: this.#path(from, to), frame: frameOf() });
      return true;
    }
    return false;
  }

  /** Whether a fault has damaged this frame. The receiver must refuse it. */
  isDamaged(frame: Uint8Array): boolean {
    return this.#damaged.has(frame);
  }

  /** Marks a frame that a lying node sends in the name of another one. The receiver can recognize it by its origin. */
  impersonates(frame: Uint8Array): void {
    this.#impersonating.add(frame);
  }

  isImpersonating(frame: Uint8Array): boolean {
    return this.#impersonating.has(frame);
  }

  #path(from: Endpoint, to: Endpoint): Path {
    let paths = this.#paths.get(from);
    if (paths === undefined) this.#paths.set(from, (paths = new Map()));
    let path = paths.get(to);
    if (path === undefined) paths.set(to, (path = { from, to, lastArrival: 0 }));
    return path;
  }

  #send(path: Path, frame: Uint8Array): void {
    if (this.#faults.size === 0) return this.#transmit(path, frame, 0);
    if (!this.#isStopped(path, frame)) this.#strike(path, frame);
  }

  /** Whether a partition loses the frame or holds it back. */
  #isStopped(path: Path, frame: Uint8Array): boolean {
    const { from, to } = path;
    const one = this.#siteOf(from);
    const other = this.#siteOf(to);
    if (one === undefined || other === undefined || one === other) return false;
    for (const [fault, clogged] of this.#faults) {
      const clogs = fault.clogs?.(one, other) === true;
      if (!clogs && fault.cuts?.(one, other) !== true) continue;
      this.#options.faults.count(fault.name);
      if (clogs && clogged.length < mostClogged) clogged.push({ path, frame });
      return true;
    }
    return false;
  }

  #siteOf(endpoint: Endpoint): number | undefined {
    return roleOf(endpoint) === "client" ? this.#options.siteOf?.(endpoint) : nodeOf(endpoint);
  }

  /** Applies the random faults to a frame that passes. */
  #strike(path: Path, frame: Uint8Array): void {
    const { randomness, faults } = this.#options;
    let delay = 0;
    let jitter = 0;
    let passing: string | undefined;
    let copies = 0;
    let first = frame;
    for (const fault of this.#faults.keys()) {
      const { name, loss = 0, duplication = 0, corruption = 0, delayMicroseconds = 0, jitterMicroseconds = 0 } = fault;
      if (!concerns(fault, path)) continue;
      if (loss > 0 && randomness.chance(loss)) return faults.count(name);
      if (duplication > 0 && randomness.chance(duplication)) {
        copies += 1;
        faults.count(name);
      }
      if (corruption > 0 && !this.sharesMemory && randomness.chance(corruption)) {
        first = damageFrame(frame, randomness);
        this.#damaged.add(first);
        faults.count(name);
      }
      if (delayMicroseconds > 0) {
        const luck = randomness.next();
        const longer = Math.min(mostDelayMicroseconds, Math.floor((delayMicroseconds * luck) / (1 - luck)));
        if (longer >= slowMicroseconds) faults.count(name);
        delay += longer;
      }
      if (jitterMicroseconds > 0) {
        jitter += randomness.integer(0, jitterMicroseconds);
        passing = name;
      }
    }
    this.#transmit(path, first, delay + jitter, passing);
    // Each receiver gets its own copy.
    for (; copies > 0; copies--) {
      const copy = frame.slice();
      if (this.#impersonating.has(frame)) this.#impersonating.add(copy);
      if (this.sharesMemory) this.#references.set(copy, this.#references.get(frame) ?? none);
      this.#transmitAgain(path, copy);
    }
  }

  /** @param passing counted when the frame overtakes an earlier one; without it, the path keeps its order */
  #transmit(path: Path, frame: Uint8Array, longer: number, passing?: string): void {
    const { clock, randomness, latency, faults } = this.#options;
    let arrival = clock.now + randomness.integer(latency.least, latency.most) + longer;
    if (arrival < path.lastArrival) {
      if (passing === undefined) arrival = path.lastArrival;
      else faults.count(passing);
    }
    path.lastArrival = Math.max(path.lastArrival, arrival);
    clock.at(arrival, () => this.#arrive(path, frame));
  }

  /** Delivers the copy of a frame. Later frames do not wait for it. */
  #transmitAgain(path: Path, frame: Uint8Array): void {
    const { clock, randomness, latency } = this.#options;
    clock.after(latency.least + randomness.integer(0, randomness.pick(secondArrivals)), () =>
      this.#arrive(path, frame),
    );
  }

  #arrive({ from, to }: Path, frame: Uint8Array): void {
    const receiver = this.#receivers.get(to);
    if (receiver === undefined) return;
    const references = this.sharesMemory ? (this.#references.get(frame) ?? none) : none;
    this.#options.arrived(from, to, frame, references);
    receiver(frame, from, references);
  }
}

function concerns({ nodes }: NetworkFault, { from, to }: Path): boolean {
  return nodes === undefined || nodes.length === 0 || nodes.includes(nodeOf(from)) || nodes.includes(nodeOf(to));
}
