/**
 * Asks the listed addresses for the states of their peers. A peer asks as a client does, so a running node passes the
 * question on like any other. While a peer has no node, it listens at the node's port itself.
 */
import { addressOf } from "@synod/protocol";
import { errorMessage } from "@synod/storage/internal";
import { NetworkTransport, Refused, type Peer, type Place, type TlsKeys } from "@synod/transports/network";
import {
  certificateFaultOf,
  drawClientNumbers,
  endpointOfNode,
  identityOf,
  lookups,
  printable,
  showPlace,
} from "@synod/transports/internal/network";
import { randomUUID } from "node:crypto";
import { clearTimeout, setTimeout } from "node:timers";
import { types } from "node:util";
import { answerOf, readJson, type Caller, type PeerAnswer } from "../data-folder/peer-state.ts";

/** How long each step may take, in milliseconds: the DNS, the three round trips that open a connection, and the answer. */
const answerMs = 2500;

/** The answer at one address of an entry in the list, or why there is none. */
export interface Asked {
  readonly entry: Place;
  /** The entry itself, unless its name has several addresses. */
  readonly place: Place;
  readonly answer: PeerAnswer | string;
  /** Whether there is no answer because the two ends have different authorities or secrets. */
  readonly hasOtherAuthority?: boolean;
}

export function showAsked({ place, answer }: Asked): string {
  return `${showPlace(place)} (${typeof answer === "string" ? answer : answer.name || "it has not found itself in its list"})`;
}

export interface Question {
  /** False asks the other peer for a round of its own, because this one needs to be in its list. */
  readonly isSettled: boolean;
  /** Set if the asking peer runs a node. The asked one may not list it, and would not know that its address is a member's. */
  readonly caller?: Caller | undefined;
  /** The addresses of the members, if they are announced and the asking peer runs a node. */
  readonly announced?: readonly string[] | undefined;
  /** Whether the asked address is not among those that the asking peer last read from the log. */
  readonly isUnknown?: boolean | undefined;
  /** The name of the member that has run at the asked address, if the asking peer can read the log. */
  readonly memberName?: string | undefined;
  /** etcd's `--initial-cluster-token`, if the asking peer has one. */
  readonly clusterToken?: string | undefined;
}

/**
 * @param revoked keys whose holders are not asked, because their answers decide who is a member
 * @param routeTo the address to call for an entry
 */
export async function askAll(
  peers: readonly Place[],
  tls: TlsKeys | undefined,
  questionFor: (entry: Place) => Question,
  revoked: readonly string[] = [],
  routeTo = (entry: Place): Place => entry,
): Promise<readonly Asked[]> {
  const askEntry = async (entry: Place): Promise<readonly Asked[]> => {
    const route = routeTo(entry);
    if (route !== entry) return [{ entry, place: entry, ...(await ask(route, tls, questionFor(entry), revoked)) }];
    const hosts = await hostsOf(entry.host);
    if (typeof hosts === "string") return [{ entry, place: entry, answer: hosts }];
    const places = hosts.length === 1 && peers.length > 1 ? [entry] : hosts.map((host) => ({ host, port: entry.port }));
    return Promise.all(
      places.map(async (place) => ({ entry, place, ...(await ask(place, tls, questionFor(entry), revoked)) })),
    );
  };
  return (await Promise.all(peers.map(askEntry))).flat();
}

/** The addresses of a name, or why there are none. A host may have an address of each family, so only one family counts. */
async function hostsOf(name: string): Promise<readonly string[] | string> {
  const deadline = AbortSignal.timeout(answerMs);
  const all = await lookups.addressesOf(name, deadline).catch(errorMessage);
  if (typeof all === "string") return deadline.aborted ? "the DNS has not answered for this name" : all;
  const family = all.some((each) => each.family === 4) ? 4 : 6;
  return [...new Set(all.filter((each) => each.family === family).map(({ address }) => address))];
}

async function ask(
  place: Place,
  tls: TlsKeys | undefined,
  question: Question,
  revoked: readonly string[],
): Promise<Pick<Asked, "answer" | "hasOtherAuthority">> {
  const { promise, resolve } = Promise.withResolvers<PeerAnswer | string | Error>();
  const transport: NetworkTransport = new NetworkTransport({
    endpoint: addressOf("client", drawClientNumbers(Math.random)),
    instance: randomUUID(),
    tls,
    gate: { introduce: () => ({ isPeer: true }), admit: refuse, recognise: (_, peer) => requirePeer(peer, tls) },
    events: {
      opened(endpoint) {
        timer.refresh();
        transport.say(endpoint, JSON.stringify({ id: 1, ask: "peer", ...question }));
      },
      said(_, text) {
        const { id, answer, refused } = Object(readJson(text));
        if (id === 1)
          resolve(answerOf(answer) ?? (typeof refused === "string" ? printable(refused) : "its answer cannot be read"));
      },
      refused: (_, why) => resolve(why),
      closed: (_, why) => resolve(why),
    },
  });
  const timer = setTimeout(resolve, answerMs, "it does not answer");
  transport.revoke(revoked);
  transport.dial(place);
  try {
    const answer = await promise;
    if (!types.isNativeError(answer)) return { answer };
    return { answer: answer.message, hasOtherAuthority: certificateFaultOf(answer) === "otherAuthority" };
  } finally {
    clearTimeout(timer);
    transport.close();
  }
}

/** Answers other peers until the result is closed. Rejects when the port is in use. */
export async function listenForPeers(
  place: Place,
  tls: TlsKeys | undefined,
  answer: (question: unknown) => Promise<unknown>,
): Promise<NetworkTransport> {
  const transport: NetworkTransport = new NetworkTransport({
    endpoint: endpointOfNode(1),
    instance: randomUUID(),
    tls,
    gate: {
      introduce: () => ({}),
      recognise: refuse,
      admit({ about }, peer) {
        requirePeer(peer, tls);
        if (about["isPeer"] !== true) throw new Refused("this peer waits to become a member; its log says why");
        return { about: {} };
      },
    },
    events: {
      said(endpoint, text) {
        void answer(readJson(text)).then((state) => transport.say(endpoint, JSON.stringify({ id: 1, answer: state })));
      },
    },
  });
  transport.receive(() => undefined);
  try {
    await transport.listen(place);
    return transport;
  } catch (failure) {
    transport.close();
    throw new Error(`cannot listen at ${showPlace(place)}: ${errorMessage(failure)}`, { cause: failure });
  }
}

function requirePeer({ certificate }: Peer, tls: TlsKeys | undefined): void {
  if (tls === undefined || (certificate !== undefined && identityOf(certificate) === undefined)) return;
  throw new Refused("it has no certificate of a peer; all peers need the same secret or authority", {
    reason: "identity",
  });
}

function refuse(): never {
  throw new Refused("this end only asks or only answers");
}
