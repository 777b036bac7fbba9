/**
 * What a peer knows about a cluster whose members are announced, as in etcd. Its own list only leads it to the cluster. From
 * then on, it asks the addresses of the announced members.
 */
import type { RemoteCluster } from "@synod/client";
import { peerNames, type AnnouncedMember, type OfCluster } from "@synod/machines/internal";
import { maxAcceptors } from "@synod/protocol";
import type { Founder } from "@synod/protocol/internal";
import { readPlace, showPlace, type Place } from "@synod/transports/network";
import { clusterOf } from "./peer-state.ts";

export interface AnnouncedSettings {
  /** The URLs of the listed peers, by their names. */
  readonly listed: ReadonlyMap<string, readonly string[]>;
  /** The URLs at which other peers and clients reach this peer. */
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
}

/** A cluster without a majority must not delay a round for longer, because a wiped member waits for a call. */
const deadlineMs = 1500;

export class Announcements {
  readonly settings: AnnouncedSettings;
  /** The addresses of the members, as the log has them or as a member has told them. */
  #addresses: readonly string[] = [];
  #isFromLog = false;

  constructor(settings: AnnouncedSettings) {
    this.settings = settings;
  }

  /** The addresses to ask. */
  places(listed: readonly Place[]): readonly Place[] {
    const addresses = this.#isFromLog ? this.#addresses : [...listed.map(showPlace), ...this.#addresses];
    return [...new Set(addresses)].flatMap((address) => readPlace(address) ?? []);
  }

  /** A member asks this peer. The list of a wiped peer may be too old to lead it to the cluster. */
  hear(told: unknown): void {
    if (this.#isFromLog || !Array.isArray(told)) return;
    this.#addresses = told.filter((each) => readPlace(each) !== undefined).slice(0, 2 * maxAcceptors);
  }

  /** The peer has lost its node, and cannot read the log any more. */
  lose(): void {
    this.#isFromLog = false;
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
    const [client, ofCluster] = [cluster.clientOf(peerNames), this.ofCluster(founders)];
    const members = await client.announced(ofCluster, { signal, deadlineMs });
    this.#addresses = members.flatMap(({ peerUrls: [url] }) => url?.replace(/^\w+:\/\//, "").toLowerCase() ?? []);
    this.#isFromLog = true;
    const own = members.find(({ nodes }) => nodes.at(-1) === node);
    const { clientUrls } = this.settings;
    if (own !== undefined && (own.name !== name || own.clientUrls.join() !== clientUrls.join()))
      await client.update({ ...ofCluster, id: own.id, name, clientUrls }, { signal, deadlineMs });
    return members;
  }
}
