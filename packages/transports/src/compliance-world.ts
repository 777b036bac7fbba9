/**
 * The tools of the compliance suite: the tested adapter, the frames that have arrived, and functions that wait for a
 * number of turns instead of a time.
 */
import type { Endpoint, Transport } from "./transport.ts";

/** What the suite needs to test an adapter. */
export interface TransportHarness {
  /** Creates a transport for each endpoint, with a path to every other endpoint. The suite closes them. */
  connect(endpoints: readonly Endpoint[]): Promise<ReadonlyMap<Endpoint, Transport>>;
  /**
   * The largest number of bytes that a path holds. It must be at least 1 MiB, and should not be much more, so that the
   * suite runs quickly.
   */
  readonly pathBytes: number;
  /**
   * Lets pending work continue a little, for example by a turn of the event loop. A frame may take up to 5000 turns.
   */
  turn(): Promise<void>;
}

export interface TransportCase {
  readonly name: string;
  /** @throws ComplianceError when the adapter does not comply, and any error that the adapter throws */
  run(harness: TransportHarness): Promise<void>;
}

/** An adapter breaks a rule of its interface. */
export class ComplianceError extends Error {
  override readonly name = "ComplianceError";
}

/** How many turns of the harness may pass before a frame has arrived. */
const patienceTurns = 5000;
/** How many turns the suite waits for frames that must not arrive. */
const quietTurns = 20;

/** The tested transports, with the frames that have arrived at each. */
export class World {
  readonly #harness: TransportHarness;
  readonly #transports: ReadonlyMap<Endpoint, Transport>;
  readonly #arrived = new Map<Endpoint, Uint8Array[]>();
  readonly #senders = new Map<Endpoint, Endpoint[]>();

  constructor(harness: TransportHarness, transports: ReadonlyMap<Endpoint, Transport>) {
    this.#harness = harness;
    this.#transports = transports;
  }

  get pathBytes(): number {
    return this.#harness.pathBytes;
  }

  at(endpoint: Endpoint): Transport {
    const transport = this.#transports.get(endpoint);
    if (transport === undefined) throw new ComplianceError(`the harness made no transport for endpoint ${endpoint}`);
    return transport;
  }

  /** The frames that have arrived at an endpoint. */
  arrivedAt(endpoint: Endpoint): readonly Uint8Array[] {
    return this.#arrived.get(endpoint) ?? [];
  }

  /** The senders of the arrived frames, according to the adapter, in the same order. */
  sendersAt(endpoint: Endpoint): readonly Endpoint[] {
    return this.#senders.get(endpoint) ?? [];
  }

  /** Collects the frames that arrive at the endpoints from now on. */
  listen(...endpoints: readonly Endpoint[]): void {
    for (const endpoint of endpoints) {
      const frames: Uint8Array[] = [];
      this.#arrived.set(endpoint, frames);
      const senders: Endpoint[] = [];
      this.#senders.set(endpoint, senders);
      this.at(endpoint).receive((frame, from) => {
        frames.push(frame);
        senders.push(from);
      });
    }
  }

  async until(what: string, condition: () => boolean): Promise<void> {
    for (let turn = 0; turn < patienceTurns; turn++) {
      if (condition()) return;
      await this.#harness.turn();
    }
    throw new ComplianceError(`gave up waiting until ${what}`);
  }

  async turns(count = quietTurns): Promise<void> {
    for (let turn = 0; turn < count; turn++) await this.#harness.turn();
  }

  close(): void {
    for (const transport of this.#transports.values()) transport.close();
  }
}

/** A case that gets new transports, which are closed after it. */
export function transportCase(
  name: string,
  endpoints: readonly Endpoint[],
  body: (world: World) => Promise<void>,
): TransportCase {
  return {
    name,
    async run(harness) {
      const world = new World(harness, await harness.connect(endpoints));
      try {
        await body(world);
      } finally {
        world.close();
      }
    },
  };
}

/** A frame in a new buffer, with bytes that depend on `seed`. */
export function pattern(sizeBytes: number, seed: number): Uint8Array<ArrayBuffer> {
  const frame = new Uint8Array(sizeBytes);
  for (let i = 0; i < sizeBytes; i++) frame[i] = seed + i + (i >>> 8) * 7 + (i >>> 16) * 13;
  return frame;
}

export function same(one: Uint8Array | undefined, other: Uint8Array): boolean {
  return one !== undefined && one.length === other.length && one.every((byte, i) => byte === other[i]);
}

export function check(holds: boolean, otherwise: string): void {
  if (!holds) throw new ComplianceError(otherwise);
}
