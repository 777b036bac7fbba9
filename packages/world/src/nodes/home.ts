/**
 * The host of a simulated client, with an address on the network. A client that leaves and returns gets a new address,
 * because client numbers are unique. Messages to the old address are lost.
 */
import type { Address } from "@synod/protocol";
import { Host, type HostedActor } from "@synod/driver";
import type { Endpoint, Transport } from "@synod/transports";
import type { Codec, Slab } from "@synod/wire";
import type { Clock } from "../base/clock.ts";
import type { Network } from "../network/network.ts";
import { usualPace } from "./pace.ts";

export interface HomeOptions<Message> {
  readonly clock: Clock;
  readonly network: Network;
  readonly codec: Codec<Message>;
  readonly slab: Slab;
  readonly route: (address: Address) => Endpoint;
  /** A new, unused address. */
  readonly newAddress: () => Address;
  /** Called when it has opened a frame that arrived. */
  readonly opened: (endpoint: Endpoint, frame: Uint8Array, refused: boolean) => void;
}

export class Home<Message> {
  readonly #options: HomeOptions<Message>;
  #address: Address;
  #transport: Transport;
  #host: Host<Message>;
  #actor: HostedActor<Message> | undefined;

  constructor(options: HomeOptions<Message>) {
    this.#options = options;
    this.#address = options.newAddress();
    this.#transport = options.network.connect(this.#address);
    this.#host = this.#newHost(this.#transport, this.#address);
  }

  get address(): Address {
    return this.#address;
  }

  attach(actor: HostedActor<Message>): void {
    this.#actor = actor;
    this.#host.attach(this.#address, actor);
  }

  /** Continues under a new address. */
  move(): Address {
    this.#transport.close();
    this.#host.detach(this.#address);
    this.#address = this.#options.newAddress();
    this.#transport = this.#options.network.connect(this.#address);
    this.#host = this.#newHost(this.#transport, this.#address);
    if (this.#actor !== undefined) this.#host.attach(this.#address, this.#actor);
    return this.#address;
  }

  send(to: Address, message: Message): void {
    this.#host.send(this.#address, to, message);
  }

  wake(): void {
    this.#host.wake();
  }

  tick(): void {
    this.#host.tick();
  }

  #newHost(transport: Transport, address: Address): Host<Message> {
    const { clock, network, codec, slab, route, opened } = this.#options;
    const host = new Host<Message>({
      transport: {
        ...transport,
        receive: (take) =>
          transport.receive((frame, from, references) => {
            const before = host.counters.refusedFrames;
            take(frame, from, references);
            opened(address, frame, host.counters.refusedFrames > before);
          }),
      },
      codec,
      group: 0,
      checksum: !network.sharesMemory,
      slab,
      route,
      later: (turn) => clock.after(usualPace.turnMicroseconds, turn),
    });
    return host;
  }
}
