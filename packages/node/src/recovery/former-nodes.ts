/**
 * Calls the addresses that nodes had before a recovery. Lost nodes may reappear and be a majority again, and they would not
 * call the new cluster by themselves. The call is that of a client, so nodes of all releases answer it.
 */
import { addressOf, nodeOf } from "@synod/protocol";
import { drawClientNumbers, NetworkTransport, readPlace, Refused, type TlsKeys } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import { randomUUID } from "node:crypto";
import { clearTimeout, setTimeout } from "node:timers";

const answerMs = 2000;
/** A node that reappears needs about this long for its start and an election. */
const pause = "1 second";
/** A call that is answered costs a TLS handshake. */
const pauseAfterAnswer = "5 seconds";

/** Each node calls these addresses every second. */
const maxFormer = 32;

/** The addresses to call, of all that are known. */
export function formerAddresses(known: readonly string[]): readonly string[] {
  return [...new Set(known)].filter((each) => !each.includes(".invalid:")).slice(0, maxFormer);
}

export interface Caller {
  readonly cluster: string;
  readonly tls: TlsKeys | undefined;
  /** A node of an earlier generation stops when it hears this. */
  readonly generation?: number;
}

/** The node of this cluster that serves clients at an address; undefined if there is none. */
export async function nodeAt(
  address: string,
  { cluster, tls, generation }: Caller,
): Promise<{ readonly node: number; readonly generation: unknown } | undefined> {
  const place = readPlace(address);
  if (place === undefined) return undefined;
  const { promise, resolve } = Promise.withResolvers<Awaited<ReturnType<typeof nodeAt>>>();
  const transport = new NetworkTransport({
    endpoint: addressOf("client", drawClientNumbers(Math.random)),
    instance: randomUUID(),
    tls,
    gate: {
      introduce: () => ({ cluster, generation }),
      admit() {
        throw new Refused("this end only calls");
      },
      recognise({ endpoint, about }) {
        const found = { node: nodeOf(endpoint), generation: about["generation"] ?? 0 };
        resolve(about["cluster"] === cluster ? found : undefined);
      },
    },
    events: { refused: () => resolve(undefined) },
  });
  const timer = setTimeout(resolve, answerMs, undefined);
  try {
    transport.dial(place);
    return await promise;
  } finally {
    clearTimeout(timer);
    transport.close();
  }
}

/** Calls an address again and again. A node of a release without generations does not stop, so it is reported. */
export const stopFormerNode = Effect.fnUntraced(function* (
  address: string,
  caller: () => Required<Caller>,
  tell: (notice: string) => void,
) {
  for (let wasRunning = false; ;) {
    const own = caller();
    const found = yield* Effect.promise(() => nodeAt(address, own));
    const isRunning = typeof found?.generation === "number" && found.generation < own.generation;
    if (isRunning && !wasRunning)
      tell(
        `node ${found.node} of the cluster before the recovery runs at ${address}, and may serve clients; its release cannot stop by itself, so stop it now`,
      );
    wasRunning = isRunning;
    yield* Effect.sleep(found === undefined ? pause : pauseAfterAnswer);
  }
});
