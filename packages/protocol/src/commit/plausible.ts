/**
 * Refuses messages that no correct node sends, before a role receives them. No message may end a role, or make it use
 * numbers that have no successor. Lies within these limits are not detected.
 */
import type { CommitConfiguration } from "./configuration.ts";
import type { Share } from "./messages.ts";
import { limits } from "../limits.ts";
import { isNumber } from "../plausible.ts";

interface AnyMessage {
  readonly kind: string;
  readonly transaction?: number;
  readonly ballot?: number;
  readonly key?: Uint8Array;
  readonly participants?: readonly Share[];
  readonly outcomes?: readonly Row[];
  readonly transactions?: readonly Row[];
}

interface Row {
  readonly transaction: number;
}

export function isPlausible({ nodes }: CommitConfiguration, message: AnyMessage): boolean {
  const { transaction = 1, ballot = 1, participants, outcomes = [], transactions = [] } = message;
  if (!isNumber(transaction) || !isNumber(ballot) || hasLongKey(message)) return false;
  if (![...outcomes, ...transactions].every((row) => isNumber(row.transaction))) return false;
  return participants === undefined || areParticipants(participants, nodes);
}

/** Clients refuse such a key. A very long one would overflow the stack in `nameOf`. */
export function hasLongKey({ key }: AnyMessage): boolean {
  return key !== undefined && key.length > limits.keyBytes;
}

/** Whether the participants are on existing nodes, and each is named once. */
function areParticipants(participants: readonly Share[], nodes: number): boolean {
  if (participants.length === 0 || participants.length > nodes) return false;
  const distinct = new Set(participants.map(({ node }) => node));
  return distinct.size === participants.length && participants.every(({ node }) => node >= 1 && node <= nodes);
}
