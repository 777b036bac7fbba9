/**
 * Connects to a host with several addresses: the first one that answers is used, as in RFC 8305 ("Happy Eyeballs").
 *
 * Node itself gives up each address after 250 ms and tries the next one, so over a long distance only the last one
 * could answer.
 */
import { connect, type Socket } from "node:net";
import { clearTimeout, setTimeout } from "node:timers";
import { lookups } from "./lookups.ts";

/**
 * If an address has not answered after this many milliseconds, the next one is tried at the same time (RFC 8305,
 * section 5).
 */
const staggerMs = 250;

/** Starts a connection attempt. */
export type Begin = (address: string) => Socket;

/** Rejects when the host has no address, when no address answers, or when `signal` aborts, with its reason. */
export async function connectToHost(host: string, port: number, signal: AbortSignal): Promise<Socket> {
  const addresses = await lookups.addressesOf(host, signal);
  const begin: Begin = (address) => connect({ host: address, port, noDelay: true });
  return firstSocket(inTurns(addresses), begin, signal);
}

/**
 * Alternates between IPv4 and IPv6 addresses (section 4). If one of the two does not work, the second attempt already
 * uses the other.
 */
function inTurns(addresses: readonly { readonly address: string; readonly family: number }[]): readonly string[] {
  const first = addresses.filter(({ family }) => family === addresses[0]?.family);
  const others = addresses.filter(({ family }) => family !== addresses[0]?.family);
  return addresses.flatMap((_, index) => [first[index], others[index]].flatMap((each) => each?.address ?? []));
}

/** Connects to the address that answers first, and closes the other sockets. */
export function firstSocket(addresses: readonly string[], begin: Begin, signal: AbortSignal): Promise<Socket> {
  const { promise, resolve, reject } = Promise.withResolvers<Socket>();
  const waiting = [...addresses];
  const trying = new Set<Socket>();
  const failures: Error[] = [];
  let stagger: NodeJS.Timeout | undefined;

  const end = (): void => {
    clearTimeout(stagger);
    signal.removeEventListener("abort", abort);
    for (const socket of trying) socket.destroy();
  };
  const abort = (): void => {
    end();
    reject(signal.reason);
  };
  const tryNext = (): void => {
    clearTimeout(stagger);
    const address = waiting.shift();
    if (address === undefined) {
      if (trying.size > 0) return;
      end();
      return reject(joined(failures));
    }
    const socket = begin(address);
    trying.add(socket);
    stagger = setTimeout(tryNext, staggerMs);
    const failed = (failure: Error): void => {
      trying.delete(socket);
      failures.push(failure);
      tryNext();
    };
    socket.once("error", failed).once("connect", () => {
      socket.off("error", failed);
      trying.delete(socket);
      end();
      resolve(socket);
    });
  };
  signal.addEventListener("abort", abort);
  tryNext();
  return promise;
}

/** If all attempts failed for the same reason, the first error is enough. */
function joined(failures: readonly Error[]): Error {
  const [first = new Error("the host has no address")] = failures;
  return failures.every((each) => codeOf(each) === codeOf(first)) ? first : new AggregateError(failures);
}

function codeOf(failure: Error): unknown {
  return "code" in failure ? failure.code : undefined;
}
