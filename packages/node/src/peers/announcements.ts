/**
 * What a peer knows about a cluster whose members are announced, as in etcd. It asks the addresses that the log names. The log
 * cannot be read before a majority has found each other, so until then the peer asks every address that it has: from its list,
 * from its last reading, and from members that call it.
 */
import type { RemoteCluster } from "@synod/client";
import { sectionOf } from "@synod/client/internal";
import { peerNames, type AnnouncedMember, type OfCluster } from "@synod/node-state/internal";
import { maxAcceptors, type Founder } from "@synod/protocol/internal";
import { readPlace, showPlace, type Place } from "@synod/transports/internal/network";
import type { PeerFolder } from "./peer-folder.ts";
import { clusterOf } from "../data-folder/peer-state.ts";
import type { Question } from "./questions.ts";

export interface AnnouncedSettings {
  /** The URLs of the listed peers, by their names. */
  readonly listed: ReadonlyMap<string, readonly string[]>;
  /** The URLs at which other peers and clients reach this peer. */
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  /** Peers with different tokens belong to different clusters. */
  readonly clusterToken?: string | undefined;
}

/** A cluster without a majority delays each round this long. A distant leader needs about five round trips for a new client. */
const deadlineMs = 3500;
/** Room for an old and a new address of each member. */
const maxTold = 2 * maxAcceptors;

export class Announcements {
  readonly settings: AnnouncedSettings;
  readonly #folder: PeerFolder;
  /** The newest of the addresses that members have told. */
  #told: readonly string[] = [];
  #canReadLog = false;
  #members: readonly AnnouncedMember[] = [];

  constructor(settings: AnnouncedSettings, folder: PeerFolder) {
    this.settings = settings;
    this.#folder = folder;
  }

  /** The addresses to ask. */
  places(listed: readonly Place[]): readonly Place[] {
    const { memberAddresses = [] } = this.#folder.record;
    const addresses = this.#canReadLog
      ? memberAddresses
      : [...listed.map(showPlace), ...memberAddresses, ...this.#told];
    return [...new Set(addresses)].flatMap((address) => readPlace(address) ?? []);
  }

  /** What a peer with a node adds to its question at an address. */
  toTell(asked: Place, known: readonly Place[]): Omit<Question, "isSettled"> {
    const members = this.#folder.record.memberAddresses?.flatMap((address) => readPlace(address) ?? []);
    const isUnknown = members?.every((member) => showPlace(member) !== showPlace(asked).toLowerCase());
    const member = this.#members.find((each) => addressOf(each) === showPlace(asked).toLowerCase());
    const memberName = this.#canReadLog && member?.nodes.length ? member.name : undefined;
    return { announced: known.map(showPlace), isUnknown, memberName, clusterToken: this.settings.clusterToken };
  }

  /** Whether the caller's cluster has had a member with this name at the address that it calls. */
  isCalledAs(name: string, question: unknown): boolean {
    const { memberName, clusterToken } = Object(question);
    return memberName === name && !this.#isForeign(clusterToken);
  }

  /** A member asks this peer, and names the addresses that it knows. */
  hear(question: unknown): void {
    const { announced: told, isUnknown, clusterToken } = Object(question);
    if (this.#canReadLog || !Array.isArray(told)) return;
    // The address of a stopped or removed member may have been given to a peer that is meant to form another cluster.
    if (this.#folder.record.founders === undefined && (isUnknown === true || this.#isForeign(clusterToken))) return;
    const addresses = told.slice(0, maxTold).filter((each) => readPlace(each) !== undefined);
    this.#told = [...new Set([...addresses, ...this.#told])].slice(0, maxTold);
  }

  /** The peer cannot read the log, because it has lost its node or the majority. */
  lose(): void {
    this.#canReadLog = false;
  }

  ofCluster(founders: readonly Founder[]): Required<OfCluster> {
    const first = founders.map(({ name }, index) => ({
      ...{ id: index + 1, nodes: [index + 1], name, needsPromotion: false },
      ...{ peerUrls: this.settings.listed.get(name) ?? [], clientUrls: [] },
    }));
    return { cluster: clusterOf(founders), first };
  }

  /** Reads the members, and publishes the name and the client URLs of this one. Rejects as clients do. */
  async read(
    cluster: RemoteCluster,
    { founders, node, name }: { readonly founders: readonly Founder[]; readonly node: number; readonly name: string },
    signal: AbortSignal,
  ): Promise<readonly AnnouncedMember[]> {
    const client = sectionOf(cluster, peerNames);
    const ofCluster = this.ofCluster(founders);
    const members = await client.announced(ofCluster, { signal, deadlineMs });
    const memberAddresses = members.flatMap((member) => addressOf(member) ?? []);
    if (memberAddresses.join() !== this.#folder.record.memberAddresses?.join()) this.#folder.keep({ memberAddresses });
    this.#canReadLog = true;
    this.#members = members;
    this.#told = [];
    const own = members.find(({ nodes }) => nodes.at(-1) === node);
    const { clientUrls } = this.settings;
    if (own !== undefined && (own.name !== name || own.clientUrls.join() !== clientUrls.join()))
      await client.update({ ...ofCluster, id: own.id, name, clientUrls }, { signal });
    return members;
  }

  #isForeign(clusterToken: unknown): boolean {
    return new Set([clusterToken, this.settings.clusterToken].filter(Boolean)).size > 1;
  }
}

function addressOf({ peerUrls: [url] }: AnnouncedMember): string | undefined {
  return url?.replace(/^\w+:\/\//, "").toLowerCase();
}
