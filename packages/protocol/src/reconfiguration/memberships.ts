/**
 * The members that choose each slot. *Paxos Made Simple* §3 makes "the current set of servers part of the state": a membership is
 * chosen in the log like a command, alone in its slot. "The set of servers that execute instance i + α of the consensus
 * algorithm" is "specified by the state after execution of the ith state machine command". So a change that is chosen in slot s
 * governs from slot s + alpha on, and slots up to there can be proposed before s is known.
 *
 * Node numbers are never reused. A member that lost its disk has forgotten its promises, so it comes back under a new number, in
 * the place of the old one.
 */
import { addressOf, maxNode, type Address } from "../address.ts";
import {
  flexible,
  maxAcceptors,
  noAcceptors,
  QuorumError,
  weighted,
  withAcceptor,
  type AcceptorSet,
  type QuorumSystem,
} from "../quorum.ts";
import type { Slot } from "../log-messages.ts";
import type { Value } from "../value.ts";

export interface Membership {
  /** The number of earlier changes. */
  readonly number: number;
  /** The node numbers, in the order of the acceptors in the quorum system. */
  readonly members: readonly number[];
  /** Members that get no messages while all others answer (Lamport and Massa, *Cheap Paxos* 2004). Usually empty. */
  readonly auxiliaries: readonly number[];
  /**
   * Mains that the leader has removed because they were silent. Each may return under its own number, with its disk.
   * Usually empty, and always empty in Multi-Paxos: a member removed by an administrator does not return.
   */
  readonly absent: readonly number[];
  /** The members that are not auxiliaries. They also have a proposer and a learner. */
  readonly mains: readonly number[];
  readonly quorums: QuorumSystem;
  /** The highest number that a member ever had. */
  readonly highest: number;
  /** The addresses of the members' acceptors, in the order of `members`. */
  readonly acceptors: readonly Address[];
  /** The addresses of the mains' acceptors. */
  readonly mainAcceptors: readonly Address[];
}

/** The parts of a membership that have defaults. */
export interface MembershipParts {
  readonly number?: number;
  readonly auxiliaries?: readonly number[];
  readonly absent?: readonly number[];
  readonly highest?: number;
}

/** @throws QuorumError when the members do not fit the quorum system */
export function membershipOf(
  members: readonly number[],
  quorums: QuorumSystem,
  { number = 0, auxiliaries = [], absent = [], highest = 0 }: MembershipParts = {},
): Membership {
  if (members.length !== quorums.acceptors || members.length > maxAcceptors) {
    throw new QuorumError(`expected ${quorums.acceptors} members, got ${members.length}`);
  }
  for (const [index, node] of members.entries()) {
    if (!Number.isInteger(node) || node < 1 || node > maxNode || members.indexOf(node) !== index) {
      throw new QuorumError(`expected different node numbers from 1, got ${members.join(", ")}`);
    }
  }
  if (!auxiliaries.every((node) => members.includes(node))) {
    throw new QuorumError(`expected auxiliaries to be members, got ${auxiliaries.join(", ")}`);
  }
  for (const [index, node] of absent.entries()) {
    const isKnown = Number.isInteger(node) && node >= 1 && node <= maxNode;
    if (!isKnown || members.includes(node) || absent.indexOf(node) !== index) {
      throw new QuorumError(`expected absent nodes not to be members, got ${absent.join(", ")}`);
    }
  }
  const acceptors = members.map((node) => addressOf("acceptor", node));
  const isMain = (node: number): boolean => !auxiliaries.includes(node);
  return {
    number,
    members,
    auxiliaries,
    absent,
    mains: members.filter(isMain),
    quorums,
    highest: Math.max(highest, ...members, ...absent),
    acceptors,
    mainAcceptors: acceptors.filter((_, index) => isMain(members[index] ?? 0)),
  };
}

/** Whether a node was a member, or its number was skipped. Such a node never becomes a member again. */
export function isFormer(
  { members, absent = [], highest }: Pick<Membership, "members" | "highest"> & Partial<Membership>,
  node: number,
): boolean {
  return !members.includes(node) && !absent.includes(node) && node <= highest;
}

/**
 * Adds the acceptor of `node` to `set`. Returns `set` unchanged when the node is not a member, because its vote does
 * not count.
 */
export function withMember({ members }: Membership, set: AcceptorSet, node: number): AcceptorSet {
  const index = members.indexOf(node);
  return index === -1 ? set : withAcceptor(set, index + 1);
}

/** The members among `nodes`, as a set for the quorum system. */
export function membersAmong(membership: Membership, nodes: Iterable<number>): AcceptorSet {
  let set = noAcceptors;
  for (const node of nodes) set = withMember(membership, set, node);
  return set;
}

/*
 * A membership is a value of the log. A batch of clients' entries begins with the size of its first entry. A membership begins
 * with a size that no entry can have, so every role can recognise it without reading further.
 *
 *     mark u32, all ones | format u8 | number u32 | highest u32 | members | auxiliaries
 *     | absent, in format 2 | phase 1 u32 | phase 2 u32 | weights
 *
 * Format 1 is for memberships without absent members. A list is its length followed by its items, all u32. Numbers are
 * little-endian.
 */
const format = 1;
const formatWithAbsent = 2;

/** Whether a value is a membership. Only leaders may propose one, never clients. This reads only the mark. */
export function isMembershipValue(value: Value): boolean {
  return value[0] === 0xff && value[1] === 0xff && value[2] === 0xff && value[3] === 0xff;
}

export function encodeMembership({ number, highest, members, auxiliaries, absent, quorums }: Membership): Value {
  const { phase1, phase2, weights = [] } = quorums;
  const numbers = [
    number,
    highest,
    members.length,
    ...members,
    auxiliaries.length,
    ...auxiliaries,
    ...(absent.length > 0 ? [absent.length, ...absent] : []),
    phase1,
    phase2,
    weights.length,
    ...weights,
  ];
  const value = new Uint8Array(5 + 4 * numbers.length);
  value.fill(0xff, 0, 4);
  value[4] = absent.length > 0 ? formatWithAbsent : format;
  const view = new DataView(value.buffer);
  for (const [index, each] of numbers.entries()) view.setUint32(5 + 4 * index, each, true);
  return value;
}

/** Undefined for bytes that are not a valid membership. If such a value is chosen, it changes nothing. */
export function decodeMembership(value: Value): Membership | undefined {
  const hasAbsent = value[4] === formatWithAbsent;
  const isKnown = hasAbsent || value[4] === format;
  if (!isMembershipValue(value) || !isKnown || (value.length - 5) % 4 !== 0) return undefined;
  let at = 5;
  const next = (): number => {
    at += 4;
    return at > value.length ? 0 : u32(value, at - 4);
  };
  const list = (): number[] => {
    const numbers: number[] = [];
    for (let count = Math.min(next(), maxAcceptors); count > 0; count--) numbers.push(next());
    return numbers;
  };
  const number = next();
  const highest = next();
  const members = list();
  const auxiliaries = list();
  const absent = hasAbsent ? list() : [];
  const phase1 = next();
  const phase2 = next();
  const weights = list();
  if (at !== value.length) return undefined;
  try {
    const quorums = quorumsOf(members.length, phase1, phase2, weights);
    return membershipOf(members, quorums, { number, auxiliaries, absent, highest });
  } catch (failure) {
    if (!(failure instanceof QuorumError)) throw failure;
    return undefined;
  }
}

/** Reads four bytes without a DataView. Every heartbeat contains memberships, and creating a view would take longer. */
function u32(value: Value, at: number): number {
  const first = value[at] ?? 0;
  const second = value[at + 1] ?? 0;
  const third = value[at + 2] ?? 0;
  const fourth = value[at + 3] ?? 0;
  return (first | (second << 8) | (third << 16) | (fourth << 24)) >>> 0;
}

function quorumsOf(acceptors: number, phase1: number, phase2: number, weights: readonly number[]): QuorumSystem {
  return weights.length === 0 ? flexible(acceptors, phase1, phase2) : weighted(weights, phase1, phase2);
}

export interface Period {
  /** The first slot that it governs. */
  readonly from: Slot;
  readonly membership: Membership;
}

/** The encoded history before the first change. */
export const unchanged: Uint8Array = new Uint8Array(0);

const integerBytes = 8;
const mostPeriods = 2;

/**
 * The history after a certain slot, which never changes: the next chosen membership gives a new one. It contains the membership in
 * force and at most one that follows. A second change that is chosen meanwhile is void.
 */
export class Memberships {
  readonly #first: Membership;
  readonly #alphaSlots: number;
  /** The periods in the order of their slots. */
  readonly periods: readonly Period[];
  /** The newest period, which is in force or will be. */
  readonly latest: Period;
  #bytes: Uint8Array | undefined;

  private constructor(first: Membership, alphaSlots: number, periods: readonly Period[]) {
    this.#first = first;
    this.#alphaSlots = alphaSlots;
    this.periods = periods;
    this.latest = periods.at(-1) ?? { from: 1, membership: first };
  }

  /** The history before the first change. */
  static first(membership: Membership, alphaSlots: number): Memberships {
    return new Memberships(membership, alphaSlots, [{ from: 1, membership }]);
  }

  /** The membership that governs a slot. The slot may be at most alpha above the last chosen one. */
  at(slot: Slot): Membership {
    const { from, membership } = this.latest;
    if (slot >= from) return membership;
    return this.periods[0]?.membership ?? membership;
  }

  /** The memberships that govern slots from `slot` on: the one in force there, and the next one, if any. */
  periodsFrom(slot: Slot): readonly Period[] {
    return this.periods.filter((_, index) => (this.periods[index + 1]?.from ?? Infinity) > slot);
  }

  /** The members of all memberships that govern slots from `slot` on, each once. */
  membersFrom(slot: Slot): readonly number[] {
    return [...new Set(this.periodsFrom(slot).flatMap(({ membership }) => membership.members))];
  }

  /** The nodes among them that have a proposer and a learner, each once. */
  mainsFrom(slot: Slot): readonly number[] {
    return [...new Set(this.periodsFrom(slot).flatMap(({ membership }) => membership.mains))];
  }

  /** Whether this history of a log is newer than another one of the same log. */
  isAfter(other: Memberships): boolean {
    return this.latest.membership.number > other.latest.membership.number;
  }

  /** The history after `value` is chosen in `slot`, and all slots before it are chosen. */
  chosen(slot: Slot, value: Value): Memberships {
    if (!isMembershipValue(value)) return this;
    const membership = decodeMembership(value);
    if (membership === undefined || !this.#mayFollow(membership, slot)) return this;
    const { latest } = this;
    return new Memberships(this.#first, this.#alphaSlots, [latest, { from: slot + this.#alphaSlots, membership }]);
  }

  /** A change is valid only when the previous one is in force. */
  #mayFollow({ number }: Membership, slot: Slot): boolean {
    const { from, membership } = this.latest;
    return from <= slot && number === membership.number + 1;
  }

  /** The encoded history, for snapshots and Trim messages. It is empty before the first change. */
  get bytes(): Uint8Array {
    this.#bytes ??= this.latest.membership.number === 0 ? unchanged : encodePeriods(this.periods);
    return this.#bytes;
  }

  /** The history of the same log that another node has sent as bytes; undefined if the bytes are not valid. */
  from(bytes: Uint8Array): Memberships | undefined {
    if (bytes.length === 0) return Memberships.first(this.#first, this.#alphaSlots);
    const periods = decodePeriods(bytes);
    return periods && new Memberships(this.#first, this.#alphaSlots, periods);
  }
}

/** Whether bytes from another node are a valid history, as in `Memberships.bytes`. */
export function areMemberships(bytes: Uint8Array): boolean {
  return bytes.length === 0 || decodePeriods(bytes) !== undefined;
}

function encodePeriods(periods: readonly Period[]): Uint8Array {
  const values = periods.map(({ membership }) => encodeMembership(membership));
  const bytes = new Uint8Array(values.reduce((sum, { length }) => sum + integerBytes + 4 + length, 0));
  const view = new DataView(bytes.buffer);
  let at = 0;
  for (const [index, { from }] of periods.entries()) {
    const value = values[index] ?? unchanged;
    view.setFloat64(at, from, true);
    view.setUint32(at + integerBytes, value.length, true);
    bytes.set(value, at + integerBytes + 4);
    at += integerBytes + 4 + value.length;
  }
  return bytes;
}

function decodePeriods(bytes: Uint8Array): readonly Period[] | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const periods: Period[] = [];
  for (let at = 0; at < bytes.length;) {
    if (periods.length >= mostPeriods || bytes.length - at < integerBytes + 4) return undefined;
    const from = view.getFloat64(at, true);
    const start = at + integerBytes + 4;
    const end = start + view.getUint32(at + integerBytes, true);
    const membership = end > bytes.length ? undefined : decodeMembership(bytes.subarray(start, end));
    const before = periods.at(-1)?.from ?? 0;
    if (membership === undefined || !Number.isSafeInteger(from) || from <= before) return undefined;
    periods.push({ from, membership });
    at = end;
  }
  return periods;
}
