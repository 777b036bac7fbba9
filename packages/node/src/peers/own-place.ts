/** The name and address of a peer. It learns them by finding itself at one of the listed addresses. */
import { readPlace, showPlace, type Place } from "@synod/transports/internal/network";
import { isIP } from "node:net";
import { hostname, networkInterfaces } from "node:os";
import type { PeerConfig } from "../config/node-config.ts";
import type { KeptRecord } from "./peer-folder.ts";
import type { Asked } from "./questions.ts";

export const defaultPort = 4400;

export interface OwnPlace {
  readonly name: string;
  readonly address: Place;
}

/**
 * Undefined while the peer cannot know them.
 *
 * @param instance identifies its own answer among those of the round
 * @param isLost whether the node in its record cannot continue
 */
export function ownPlaceOf(
  config: PeerConfig,
  record: KeptRecord,
  instance: string,
  round: readonly Asked[] = [],
  isLost = false,
): OwnPlace | undefined {
  const answered = round.flatMap(({ answer, ...asked }) =>
    typeof answer === "string" ? [] : [{ ...asked, name: answer.name, isOwn: answer.instance === instance }],
  );
  const own = answered.filter(({ isOwn }) => isOwn);
  // Debian gives the name of a host a loopback address too, which is of no use to the other peers.
  const found = own.find(({ entry, place }) => entry === own[0]?.entry && !isLoopback(place)) ?? own[0];
  const isShared = answered.some(({ entry, isOwn }) => entry === found?.entry && !isOwn);
  const ownPlaces = own.map(({ entry }) => entry);
  const address =
    announcedPlace(config, record, ownPlaces) ??
    config.advertise ??
    found?.place ??
    stillValid(readPlace(record.address));
  const name = config.name ?? record.name ?? (found && nameOf(found, isShared, config));
  if (address === undefined || name === undefined) return undefined;
  // The log knows a node by the name of its peer.
  const mayChange = config.name === undefined && (record.node === undefined || isLost);
  // A peer that has not answered may have any name.
  const isComplete = answered.filter((each) => each.isOwn || each.name !== "").length === round.length;
  if (found === undefined || !mayChange || !isComplete) return { name, address };
  const others = answered.filter(({ entry, isOwn }) => !isOwn && entry !== found.entry);
  const taken = new Map(others.map((other) => [other.name, nameOf(other, false, config)]));
  return { name: taken.has(name) ? freeName(nameOf(found, isShared, config), taken) : name, address };
}

/**
 * As in etcd, the address that was announced for a member replaces an outdated setting. The setting still counts if it leads to the
 * member and other hosts can use it, because the member may have been down when its new address was announced.
 *
 * @param ownPlaces the addresses at which the peer has answered itself
 */
function announcedPlace(
  { advertise }: PeerConfig,
  { memberAddresses = [] }: KeptRecord,
  ownPlaces: readonly Place[],
): Place | undefined {
  const isAnnounced = (place: Place): boolean => memberAddresses.includes(showPlace(place));
  if (advertise === undefined || isAnnounced(advertise)) return undefined;
  const leadsHere = ownPlaces.map(showPlace).includes(showPlace(advertise));
  if (leadsHere && !isLoopback(advertise)) return undefined;
  return ownPlaces.find(isAnnounced);
}

/**
 * A peer that moves keeps the name of its old address. The peer at that address then takes the name of the address to which the other
 * has moved. After an exchange of addresses, that is the name of its own former node.
 *
 * @param taken for the name of each other peer, the name that its address would give it
 */
function freeName(name: string, taken: Map<string, string>): string {
  const next = taken.get(name);
  taken.delete(name);
  return next === undefined ? name : freeName(next, taken);
}

/**
 * If a name in the list stands for several peers, their addresses may change, and only the host's own name stays. The name of one
 * peer may have several addresses too, for example while that peer moves.
 *
 * @param isShared whether another peer has answered under the same name
 */
function nameOf({ entry, place }: Omit<Asked, "answer">, isShared: boolean, config: PeerConfig): string {
  const { length } = config.peers;
  const isOwnEntry = length > 1 && (place === entry || (sizeOf(config) === length && !isShared));
  const host = isOwnEntry || isIP(entry.host) !== 0 ? entry.host : hostname();
  return (entry.port === defaultPort ? host : showPlace({ host, port: entry.port })).toLowerCase();
}

/** The address at which a peer reaches itself without the network. */
export function localPlaceOf({ listen: { host, port } }: PeerConfig): Place {
  return { host: host === "::" || host === "0.0.0.0" ? "127.0.0.1" : host, port };
}

function isLoopback({ host }: Place): boolean {
  return /^(localhost$|127\.|::1$)/.test(host);
}

function stillValid(place: Place | undefined): Place | undefined {
  if (place === undefined || isIP(place.host) === 0 || place.host.startsWith("127.")) return place;
  const isOwn = Object.values(networkInterfaces()).some((each) => each?.some(({ address }) => address === place.host));
  return isOwn ? place : undefined;
}

/** A single name may lead to fewer addresses than there are peers, so its addresses say nothing about the size. */
export function sizeOf({ size, peers }: PeerConfig): number | undefined {
  return size ?? (peers.length > 1 ? peers.length : undefined);
}

/** Whether the DNS may leave out peers unnoticed. Those that it shows could then form a second cluster. */
export function needsSize(config: PeerConfig): boolean {
  const host = config.peers[0]?.host ?? "";
  return sizeOf(config) === undefined && isIP(host) === 0 && host !== "localhost";
}
