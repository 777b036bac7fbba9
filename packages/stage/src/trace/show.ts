/**
 * Messages and values as plain data that people and programs can read: JSON, always the same for the same run.
 */

import { decodeMembership, isMembershipValue, majority, membershipOf, Memberships } from "@synod/protocol/internal";

export type Shown = string | number | boolean | readonly Shown[] | { readonly [field: string]: Shown };

const printable = /^[\x20-\x7e]*$/;

/** Bytes as text when they are printable ASCII, else in hexadecimal. */
export function showBytes(bytes: Uint8Array): string {
  const text = String.fromCharCode(...bytes);
  return printable.test(text) ? text : Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** A value: an empty one is a no-op. */
export function showValue(value: Uint8Array): string {
  return value.length === 0 ? "no-op" : showBytes(value);
}

/** The members in a history of memberships or in a value that changes them; undefined when members have not changed. */
export function showMembers(name: string, bytes: Uint8Array): string | undefined {
  if (name === "memberships") {
    const { membership, from } = Memberships.first(nobody, 1).from(bytes)?.latest ?? { membership: nobody, from: 0 };
    return bytes.length === 0 ? "" : `${membership.members.join("+")} from ${from}`;
  }
  return isMembershipValue(bytes) ? `members ${decodeMembership(bytes)?.members.join("+") ?? "unknown"}` : undefined;
}

const nobody = membershipOf([1], majority(1));

/** How the bytes of a field are shown. */
export type ShowBytes = (name: string, bytes: Uint8Array) => string;

/** Fields called `value` as values, all others as bytes. */
export const showPlain: ShowBytes = (name, bytes) => (name === "value" ? showValue(bytes) : showBytes(bytes));

/**
 * The fields of a message without its kind. In a trace, `from` is the sender of a message. So a field `from`, which
 * contains the first slot of the message, is renamed to `fromSlot`.
 */
export function showFields(
  message: { readonly kind: string },
  showBytesOf: ShowBytes = showPlain,
): Readonly<Record<string, Shown>> {
  const fields = Object.entries<unknown>({ ...message }).filter(([name]) => name !== "kind");
  // Without a vote, the accepted value of a promise is empty, too, but it is no no-op.
  const hasVote = "acceptedBallot" in message && message.acceptedBallot !== 0;
  return Object.fromEntries(
    fields.map(([name, field]) => [
      name === "from" ? "fromSlot" : name,
      show(name === "acceptedValue" && hasVote ? "value" : name, field, showBytesOf),
    ]),
  );
}

function show(name: string, field: unknown, showBytesOf: ShowBytes): Shown {
  if (typeof field === "string" || typeof field === "number" || typeof field === "boolean") return field;
  if (field instanceof Uint8Array) return showMembers(name, field) ?? showBytesOf(name, field);
  if (Array.isArray(field)) return field.map((row: unknown) => show(name, row, showBytesOf));
  if (typeof field === "object" && field !== null) {
    const shown = Object.entries(field).map(([inner, value]) => [inner, show(inner, value, showBytesOf)] as const);
    // A value that Fast Paxos leaves out, as the acceptor has voted for it, is no empty one.
    const { isHeld, ...row } = Object.fromEntries(shown);
    return isHeld === true ? { ...row, value: "held" } : row;
  }
  throw new TypeError(`field ${name} cannot be shown`);
}
