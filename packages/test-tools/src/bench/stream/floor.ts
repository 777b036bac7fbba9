/**
 * The lower bound for a stream: the same messages, written once and read in place, with as many threads and the same
 * rings, but without a protocol that orders or stores them.
 *
 *     sender ── position ──> thread of its member ──> all threads ──> each reader
 */
import { newPath, MessagePortTransport, type PathEnd } from "@synod/transports/message-port";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { once } from "node:events";
import { setImmediate } from "node:timers";
import { Worker } from "node:worker_threads";
import { newWriter, Viewer, type Stream, type StreamSettings } from "./stream.ts";

/** The paths to the other threads, to the senders and to the readers. */
export interface StreamFloorSettings {
  readonly paths: readonly (readonly [endpoint: number, end: PathEnd])[];
}

/** The endpoint of the senders and readers. The endpoints of the threads are 1, 2, 3 ... */
export const outside = 0;

/**
 * For each sender: how many values are under way, the size of a value with small messages, and the number of large
 * messages in a value. Clients without disks use the same numbers.
 */
const underWay = 8;
const valueBytes = 256 * 1024;
const largeTogether = 4;

/** Starts the threads. They end when the scope closes. */
export const startStreamFloor = Effect.fnUntraced(function* (
  settings: StreamSettings,
): Effect.fn.Return<Stream, never, Scope.Scope> {
  const threads = Array.from({ length: settings.nodes }, (_, index) => index + 1);
  const paths = new Map<number, (readonly [number, PathEnd])[]>([outside, ...threads].map((each) => [each, []]));
  for (const one of paths.keys()) {
    for (const other of threads.filter((each) => each > one)) {
      const [here, there] = newPath();
      paths.get(one)?.push([other, here]);
      paths.get(other)?.push([one, there]);
    }
  }
  const transport = yield* Effect.acquireRelease(
    Effect.sync(() => new MessagePortTransport()),
    (made) => Effect.sync(() => made.close()),
  );
  for (const [endpoint, end] of paths.get(outside) ?? []) transport.connect(endpoint, end);
  const start = (thread: number): Effect.Effect<Worker, never, Scope.Scope> =>
    Effect.acquireRelease(
      Effect.promise(() => startThread({ paths: paths.get(thread) ?? [] })),
      (worker) => Effect.promise(() => worker.terminate()),
    );
  yield* Effect.forEach(threads, start, { concurrency: "unbounded" });
  return new FloorStream(settings, transport);
});

async function startThread(workerData: StreamFloorSettings): Promise<Worker> {
  const script = new URL(`./floor-worker${import.meta.url.endsWith(".ts") ? ".ts" : ".js"}`, import.meta.url);
  const worker = new Worker(script, { workerData, transferList: workerData.paths.map(([, { port }]) => port) });
  await once(worker, "message");
  return worker;
}

class FloorStream implements Stream {
  readonly viewers: readonly Viewer[];
  readonly #settings: StreamSettings;
  readonly #transport: MessagePortTransport;
  readonly #messages: number;
  readonly #memory: Uint8Array;
  readonly #view: DataView;
  /** For each position in the ring, how many readers have not read it yet. */
  readonly #unseen: Uint8Array;
  #due: number[] = [];
  #running = false;
  #arrived: () => void = () => undefined;

  constructor(settings: StreamSettings, transport: MessagePortTransport) {
    const { nodes, senders, payloadBytes } = settings;
    this.#settings = settings;
    this.#transport = transport;
    this.viewers = Array.from({ length: nodes }, () => new Viewer());
    this.#messages = Math.max(largeTogether, Math.floor(valueBytes / payloadBytes));
    const memory = new ArrayBuffer(senders * underWay * this.#messages * payloadBytes);
    this.#memory = new Uint8Array(memory);
    this.#view = new DataView(memory);
    this.#unseen = new Uint8Array(senders * underWay);
    transport.receive((frame, from) => this.#look(frame, from));
  }

  send(): () => Promise<void> {
    this.#running = true;
    const write = newWriter(this.#settings.payloadBytes);
    const arrived = new Promise<void>((resolve) => {
      this.#arrived = resolve;
    });
    for (let place = 0; place < this.#unseen.length; place++) this.#write(place, write);
    const turn = (): void => {
      for (const place of this.#due.splice(0)) if (this.#running) this.#write(place, write);
      if (this.#unseen.some((count) => count > 0)) setImmediate(turn);
      else this.#arrived();
    };
    setImmediate(turn);
    return () => {
      this.#running = false;
      return arrived;
    };
  }

  #write(place: number, write: ReturnType<typeof newWriter>): void {
    const { nodes, payloadBytes } = this.#settings;
    const start = place * this.#messages * payloadBytes;
    for (let index = 0; index < this.#messages; index++) write(this.#view, start + index * payloadBytes, index);
    this.#unseen[place] = nodes;
    const frame = new Uint8Array(4);
    new DataView(frame.buffer).setUint32(0, place);
    this.#transport.send(1 + Math.floor(place / underWay), frame);
  }

  #look(frame: Uint8Array, from: number): void {
    const { payloadBytes } = this.#settings;
    const viewer = this.viewers[from - 1];
    const place = new DataView(frame.buffer, frame.byteOffset).getUint32(0);
    const start = place * this.#messages * payloadBytes;
    const end = start + this.#messages * payloadBytes;
    viewer?.begin();
    for (let at = start; at < end; at += payloadBytes) viewer?.look(this.#memory, at, at + payloadBytes);
    const unseen = (this.#unseen[place] ?? 0) - 1;
    this.#unseen[place] = unseen;
    if (unseen === 0) this.#due.push(place);
  }
}
