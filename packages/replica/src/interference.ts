/**
 * Determines which requests of clients interfere, for protocols that order only interfering requests. By default, all
 * commands interfere. A state machine can refine this by reporting which parts of the state its commands use.
 *
 *     opening and opening      a session's number depends on how many were opened before
 *     opening and request      a request comes before or after the opening of its session; the same for a closing
 *     request and request      always within a session, which runs them in order; otherwise if a command of one and a
 *                              command of the other interfere
 *     closing and request      within a session, because the request may still use it
 *     request and read         if a command of one and a query of the other interfere
 *     otherwise                never
 *
 * Unreadable entries interfere with everything.
 */
import type { Value } from "@synod/protocol";
import { ByteReader, DecodeError } from "@synod/wire";
import { EntryHeader } from "./entries.ts";
import type { StateMachine } from "./machine.ts";
import { touchesOf } from "./touches.ts";

/** The properties of an entry that determine which others it interferes with. */
interface Footprint {
  readonly kind: EntryHeader["kind"] | "unreadable";
  readonly session: number;
  /** Undefined when the machine does not report them. */
  readonly parts: Parts | undefined;
}

/** By part of the state, or under `undefined` for all of it: whether it is written. */
type Parts = ReadonlyMap<string | undefined, boolean>;

/**
 * Creates the function that decides whether the order of two values matters. Each value is one entry: see `entries.ts`.
 */
export function newInterference(machine: Pick<StateMachine, "touches">): (one: Value, other: Value) => boolean {
  const touches = touchesOf(machine);
  const footprints = new WeakMap<Value, Footprint>();
  const footprintOf = (value: Value): Footprint => {
    const known = footprints.get(value);
    if (known !== undefined) return known;
    const footprint = readFootprint(value, touches);
    footprints.set(value, footprint);
    return footprint;
  };
  return (one, other) => interfere(footprintOf(one), footprintOf(other));
}

function interfere(one: Footprint, other: Footprint): boolean {
  // In protocols that order only interfering requests, replicas do not run due commands.
  if (one.kind === "due" || other.kind === "due") return false;
  if (one.kind === "unreadable" || other.kind === "unreadable") return true;
  if (one.kind === "open" || other.kind === "open") return one.kind !== "read" && other.kind !== "read";
  if (one.kind === "read" && other.kind === "read") return false;
  if (one.kind !== "read" && other.kind !== "read" && one.session === other.session) return true;
  if (one.kind === "close" || other.kind === "close") return false;
  if (one.parts === undefined || other.parts === undefined) return true;
  return meet(one.parts, other.parts) || meet(other.parts, one.parts);
}

/** Whether both use the same part of the state, and at least one of them writes it. */
function meet(one: Parts, other: Parts): boolean {
  const all = other.get(undefined);
  for (const [part, writes] of one) {
    const theirs = other.get(part);
    if (theirs !== undefined && (writes || theirs)) return true;
    if (all !== undefined && (writes || all)) return true;
  }
  return false;
}

const unreadable: Footprint = { kind: "unreadable", session: 0, parts: undefined };

function readFootprint(value: Value, touches: StateMachine["touches"]): Footprint {
  const reader = new ByteReader(value);
  const header = new EntryHeader();
  try {
    if (reader.u32("entry size") !== value.length - 4) return unreadable;
    header.read(reader);
  } catch (failure) {
    if (!(failure instanceof DecodeError)) throw failure;
    return unreadable;
  }
  const { kind, session } = header;
  return { kind, session, parts: touches && readParts(value, header, touches) };
}

/** An invalid command is refused, so it uses no part of the state. */
function readParts(
  value: Value,
  { kind, count, commandsStart, commandsEnd }: EntryHeader,
  touches: NonNullable<StateMachine["touches"]>,
): Parts {
  const parts = new Map<string | undefined, boolean>();
  if (kind === "open" || kind === "close") return parts;
  const reader = new ByteReader(value);
  reader.reset(value, commandsStart, commandsEnd);
  const command = new ByteReader(value);
  for (let index = 0; index < count; index++) {
    const length = reader.u32("command length");
    const start = reader.offset;
    reader.skip(length, "command");
    command.reset(value, start, start + length);
    try {
      // A query never writes, even if the same bytes would write as a command.
      touches(command, (part, writes) => parts.set(part, parts.get(part) === true || (writes && kind === "request")));
    } catch (failure) {
      if (!(failure instanceof DecodeError)) throw failure;
    }
  }
  return parts;
}
