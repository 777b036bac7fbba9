/** Relays connections between machines, and can block or delay each direction. */
import { connect, createServer, type Server, type Socket } from "node:net";
import { pipeline } from "node:stream/promises";
import { setTimeout as pause } from "node:timers/promises";

/** One direction between two machines. */
export class Way {
  /** The faults that block or delay this direction. */
  readonly #cuts = new Set<Promise<void>>();
  readonly #delays = new Set<{ readonly delayMs: number }>();

  cut(): () => void {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#cuts.add(promise);
    return () => {
      this.#cuts.delete(promise);
      resolve();
    };
  }

  slow(delayMs: number): () => void {
    const delay = { delayMs };
    this.#delays.add(delay);
    return () => this.#delays.delete(delay);
  }

  /** Resolves when data sent now may arrive. */
  async pass(): Promise<void> {
    for (const { delayMs } of this.#delays) await pause(delayMs);
    while (this.#cuts.size > 0) await Promise.all(this.#cuts);
  }

  /** Passes data on in order, including the end of the connection, after the delay. */
  readonly through = async function* (this: Way, chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      await this.pass();
      yield chunk;
    }
    await this.pass();
  }.bind(this);
}

export interface RelayOptions {
  readonly port: number;
  /** The port of the node. */
  readonly target: number;
  /** The two directions between the node and the machine that has called from this port. */
  readonly waysOf: (callerPort: number) => Promise<{ readonly there: Way; readonly back: Way }>;
}

/** Listens in place of a node. */
export async function openRelay({ port, target, waysOf }: RelayOptions): Promise<Server> {
  const server = createServer({ allowHalfOpen: true }, (caller) => void relay(caller));
  const relay = async (caller: Socket): Promise<void> => {
    // If one end fails, the other is closed, too. Nothing else needs to be done.
    const broken = (): void => void caller.destroy();
    caller.on("error", broken);
    const { there, back } = await waysOf(caller.remotePort ?? 0);
    await there.pass();
    const node = connect({ port: target, host: "127.0.0.1", allowHalfOpen: true });
    await Promise.all([pipeline(caller, there.through, node), pipeline(node, back.through, caller)]).catch(broken);
    node.destroy();
  };
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject).listen(port, "127.0.0.1", resolve);
  });
  return server;
}
