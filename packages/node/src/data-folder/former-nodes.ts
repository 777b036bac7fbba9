/**
 * Calls the addresses that nodes had before a recovery. Lost nodes may reappear and be a majority again, and they would not
 * call the new cluster by themselves. The call is that of a client, so nodes of all releases answer it.
 */
import { type Supervisor } from "@synod/actors/internal";
import { ConfigurationError } from "@synod/calls/internal";
import { attempt } from "@synod/cluster/internal";
import { addressOf, nodeOf } from "@synod/protocol";
import type { Majority } from "@synod/protocol/internal";
import { NetworkTransport, Refused, type TlsKeys } from "@synod/transports/network";
import { drawClientNumbers, readPlace } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import { randomUUID } from "node:crypto";
import { clearTimeout, setTimeout } from "node:timers";
import { majorityOf } from "./peer-state.ts";
import { readGeneration, writeGeneration } from "../network/generation.ts";
import { hasStarted } from "./node-folders.ts";

const answerMs = 2000;
/** A node that reappears must be found while its majority is still new. */
const pause = "1 second";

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

interface Found {
  readonly address: string;
  readonly node: number;
  readonly generation: unknown;
  /** Undefined if the node does not say. */
  readonly majority: Majority | undefined;
}

/** The node of this cluster that serves clients at an address; undefined if there is none. */
export async function nodeAt(address: string, { cluster, tls, generation }: Caller): Promise<Found | undefined> {
  const place = readPlace(address);
  if (place === undefined) return undefined;
  const { promise, resolve } = Promise.withResolvers<Found | undefined>();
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
        const { generation = 0, majority: said } = about;
        const found = { address, node: nodeOf(endpoint), generation, majority: majorityOf(said) };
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

export function lacksMajority({ majority }: Found): boolean {
  return majority === "none" || majority === "interrupted";
}

/** Whether a call has found a node of a generation before that of the caller. */
function isOld(found: Found | undefined, { generation }: Required<Caller>): found is Found {
  return typeof found?.generation === "number" && found.generation < generation;
}

async function oldNodesAt(addresses: readonly string[], caller: Required<Caller>): Promise<readonly Found[]> {
  const { cluster, tls } = caller;
  const found = await Promise.all(addresses.map((address) => nodeAt(address, { cluster, tls })));
  return found.filter((each) => isOld(each, caller));
}

export interface RecoveredNode {
  readonly data: string;
  readonly node: number;
  /** The former addresses, without its own. */
  readonly addresses: readonly string[];
  readonly caller: () => Required<Caller>;
}

/** A restart must not renew the calls, because the old cluster may lack its majority for a moment just then. @throws StorageError */
export function endCalls(data: string, workedAt?: string): void {
  const record = readGeneration(data);
  if (record !== undefined) writeGeneration(data, { ...record, former: [], workedAt });
}

function gaveWay(address: string): string {
  return `the cluster from before the recovery or restore was found with a majority at ${address}, so this node does not run; to replace that cluster, stop all its nodes, and recover or restore again`;
}

/** For a node from `synod init`. The command that wrote its folder could not see what happens until its first start. */
export const requireNoOldMajority = Effect.fnUntraced(function* ({ data, node, addresses, caller }: RecoveredNode) {
  const isFirst = !(yield* attempt(data, () => hasStarted(data, node)));
  const old = isFirst ? yield* Effect.promise(() => oldNodesAt(addresses, caller())) : [];
  const running = old.find((each) => !lacksMajority(each));
  if (running !== undefined) yield* attempt(data, () => endCalls(data, running.address));
  const { workedAt } = (yield* attempt(data, () => readGeneration(data))) ?? {};
  if (workedAt !== undefined) return yield* new ConfigurationError({ message: `${data}: ${gaveWay(workedAt)}` });
});

/**
 * Stops the old nodes that reappear, until one of them is found in a working majority. If this node is the only member then, it may be a
 * rehearsal at an address that clients use, so it stops itself, and the result says why.
 */
export const stopFormerNodes = Effect.fnUntraced(function* (
  recovered: RecoveredNode,
  supervisor: Supervisor,
  tell: (notice: string) => void,
) {
  const { data, node, addresses } = recovered;
  if (addresses.length === 0) return undefined;
  const old = yield* Effect.raceAll(addresses.map((each) => stopFormerNode(each, recovered)));
  const members = (yield* supervisor.report).find(({ role }) => role === "proposer")?.status["members"];
  const givesWay = old.majority === "working" && String(members) === String(node);
  if (givesWay) yield* Effect.orDie(supervisor.kill(node));
  const ending = attempt(data, () => endCalls(data, givesWay ? old.address : undefined));
  yield* Effect.catch(ending, ({ message }) => Effect.sync(() => tell(message)));
  const bothRun = `node ${old.node} of the cluster before the recovery runs at ${old.address}, and may have a working majority, so this node stops no old node any more; stop the cluster that you do not want, and empty its data folders`;
  tell(givesWay ? gaveWay(old.address) : bothRun);
  return givesWay ? gaveWay(old.address) : undefined;
});

/** Calls an address again and again. Ends with an old node that may work. */
const stopFormerNode = Effect.fnUntraced(function* (address: string, { addresses, caller }: RecoveredNode) {
  for (;;) {
    const [found] = yield* Effect.promise(() => oldNodesAt([address], caller()));
    // This node may only be restarting, or cut off, while the others work.
    const old = found === undefined ? [] : [found, ...(yield* Effect.promise(() => oldNodesAt(addresses, caller())))];
    const working = old.find(({ majority = "working" }) => majority === "working");
    if (working !== undefined) return working;
    const mayReturn = old.some(({ majority }) => majority === "interrupted");
    if (found !== undefined && !mayReturn) yield* Effect.promise(() => nodeAt(address, caller()));
    yield* Effect.sleep(pause);
  }
});
