/**
 * Finds the addresses of hosts. The system may take many seconds for that, and Node runs only two lookups at a time. So callers
 * share a lookup, and get the previous answer while the DNS is slow or fails (as resolvers do in RFC 8767).
 */
import type { LookupAddress } from "node:dns";
import { lookup } from "node:dns/promises";
import { clearTimeout, setTimeout } from "node:timers";

type Addresses = readonly LookupAddress[];

/** How long a caller waits for a new answer if there is a previous one. */
const waitMs = 250;
const maxHosts = 1024;

export class Lookups {
  readonly #ask: (host: string) => Promise<Addresses>;
  readonly #running = new Map<string, Promise<Addresses>>();
  /** The oldest answer comes first. */
  readonly #previous = new Map<string, Addresses>();

  constructor(ask: (host: string) => Promise<Addresses>) {
    this.#ask = ask;
  }

  /** Rejects when the host has no address, or when `signal` aborts, with its reason. The lookup then continues for later callers. */
  addressesOf(host: string, signal: AbortSignal): Promise<Addresses> {
    const { promise, resolve, reject } = Promise.withResolvers<Addresses>();
    const running = this.#running.get(host) ?? this.#lookUp(host).finally(() => this.#running.delete(host));
    this.#running.set(host, running);
    running.then(resolve, reject);
    const previous = this.#previous.get(host);
    const timer = previous && setTimeout(resolve, waitMs, previous);
    const abort = (): void => reject(signal.reason);
    signal.addEventListener("abort", abort);
    return promise.finally(() => {
      clearTimeout(timer);
      signal.removeEventListener("abort", abort);
    });
  }

  async #lookUp(host: string): Promise<Addresses> {
    const answers = this.#previous;
    try {
      const addresses = await this.#ask(host);
      answers.delete(host);
      answers.set(host, addresses);
      if (answers.size > maxHosts) answers.delete(answers.keys().next().value ?? host);
      return addresses;
    } catch (failure) {
      const previous = answers.get(host);
      // This code says that the DNS has failed, and not that the name is gone.
      if (previous !== undefined && Object(failure).code === "EAI_AGAIN") return previous;
      answers.delete(host);
      throw failure;
    }
  }
}

/** The lookups of this thread. */
export const lookups = new Lookups((host) => lookup(host, { all: true }));
