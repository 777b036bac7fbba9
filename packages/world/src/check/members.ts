/**
 * Reads the members in a chosen value. This code is independent of the roles' code, so that it can find mistakes in it.
 * `reconfiguration/memberships.ts` of @synod/protocol describes the layout.
 */
import type { Change, Membership, Value } from "@synod/protocol/internal";

export type Members = Omit<Membership, "acceptors" | "mainAcceptors">;

const markBytes = 4;

export function isMembershipValue(value: Value): boolean {
  return value.length >= markBytes && value.subarray(0, markBytes).every((byte) => byte === 0xff);
}

export function membersOf(parts: Omit<Members, "mains">): Members {
  return { ...parts, mains: parts.members.filter((node) => !parts.auxiliaries.includes(node)) };
}

/** @throws RangeError when the value is cut off */
export function readMembers(value: Value): Members {
  const view = new DataView(value.buffer, value.byteOffset, value.length);
  const hasAbsent = value[markBytes] === 2;
  let at = markBytes + 1;
  const next = (): number => view.getUint32((at += 4) - 4, true);
  const list = (): number[] => Array.from({ length: next() }, next);
  const number = next();
  const highest = next();
  const members = list();
  const auxiliaries = list();
  const absent = hasAbsent ? list() : [];
  const phase1 = next();
  const phase2 = next();
  const weights = list();
  const quorums = { acceptors: members.length, phase1, phase2, ...(weights.length > 0 && { weights }) };
  return membersOf({ number, highest, members, auxiliaries, absent, quorums });
}

/** Whether members are as a change requests. An absent node counts as removed, because leaders remove such nodes. */
export function isMade({ members }: Members, { add, remove }: Change): boolean {
  return (add === 0 || members.includes(add)) && !members.includes(remove);
}
