/**
 * Selects the acceptors that get a leader's messages. In Multi-Paxos these are always all members. In Cheap Paxos,
 * auxiliaries get messages only when other acceptors do not answer, and a member that stays silent is removed.
 */
import type { Address } from "../address.ts";
import { changed, type Change } from "../reconfiguration/change.ts";
import type { Membership, Memberships } from "../reconfiguration/memberships.ts";
import type { ChangeRefusal } from "../reconfiguration/messages.ts";
import type { Slot } from "../log-messages.ts";
import type { Output } from "./delivery.ts";
import type { LastingKnowledge } from "./lasting-knowledge.ts";

/** A change that a leader makes without a request, and the membership after it. */
export interface WantedChange {
  readonly change: Change;
  readonly next: Membership;
}

/** Slots that some acceptors may forget. */
export interface Relief {
  readonly acceptors: readonly Address[];
  /** The acceptors may forget all slots up to this one. */
  readonly slot: Slot;
  /** The history of memberships after `slot`. */
  readonly memberships: Memberships;
}

/** Informs these acceptors. */
export function relieve({ acceptors, slot, memberships }: Relief, out: Output): void {
  for (const to of acceptors) out.send.push({ to, message: { kind: "Trim", slot, memberships: memberships.bytes } });
}

/** The selection of one leader, for as long as it leads. */
export interface Roster {
  /** The acceptors of a membership that get proposals and Prepares now. */
  called(membership: Membership): readonly Address[];
  /** Nodes that are not members but get the chosen values, because they may return. */
  followers(membership: Membership): readonly number[];
  /** An acceptor has answered. */
  hears?(node: number): void;
  /** An acceptor has reported up to which slot it knows all values to be chosen. It may forget that in a restart. */
  knows(node: number, chosenThrough: Slot): void;
  /** Whether ticks never change the selection. */
  readonly isFixed: boolean;
  /** A tick. Returns true when the selection has changed. */
  tick(memberships: Memberships, commitPoint: Slot): boolean;
  /** The change that the newest membership, which is in force, needs; undefined for none. */
  wanted(membership: Membership, commitPoint: Slot): WantedChange | undefined;
  /** The membership after a change that an administrator requests, or the reason for refusing it. */
  changed(membership: Membership, change: Change): Membership | ChangeRefusal;
  /** All mains must durably know the slots up to this one before auxiliaries may forget them; 0 when nothing is due. */
  readonly awaits: Slot;
  /** The slots that acceptors may forget now; usually undefined. */
  relief(memberships: Memberships, commitPoint: Slot, lasting: LastingKnowledge): Relief | undefined;
}

/**
 * Creates the roster of a new leader.
 *
 * @param membership the membership in force
 * @param answered the nodes that have promised
 */
export type NewRoster = (membership: Membership, answered: ReadonlySet<number>) => Roster;

/** Selects all members, and never changes the members by itself. */
export function everyMember(identities: number): Roster {
  return {
    called: ({ acceptors }) => acceptors,
    followers: () => [],
    knows: () => undefined,
    isFixed: true,
    tick: () => false,
    wanted: () => undefined,
    changed: (membership, change) => changed(membership, change, identities),
    awaits: 0,
    relief: () => undefined,
  };
}
