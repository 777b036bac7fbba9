/**
 * Reads the entries in the values of a replicated state machine. This code is independent of the replicas' code, so
 * that it can find mistakes in it. `entries.ts` of @synod/replica describes the layout.
 */
import type { Value } from "@synod/protocol";
import { ByteReader, DecodeError } from "@synod/wire";
import { isMembershipValue, readMembers } from "./members.ts";

/** One entry of a value. `bytes` is a view of the whole entry, including its size. */
export type ChosenEntry =
  | { readonly kind: "open"; readonly bytes: Uint8Array; readonly client: number; readonly nonce: number }
  | {
      readonly kind: "request";
      readonly bytes: Uint8Array;
      readonly client: number;
      readonly session: number;
      readonly sequence: number;
      readonly acknowledged: number;
      readonly commands: readonly Uint8Array[];
    }
  | {
      readonly kind: "read";
      readonly bytes: Uint8Array;
      readonly client: number;
      readonly queries: readonly Uint8Array[];
    }
  | { readonly kind: "close"; readonly bytes: Uint8Array; readonly client: number; readonly session: number }
  /** Commands that a replica has proposed because they were due, such as the expiry of a lease. */
  | { readonly kind: "due"; readonly bytes: Uint8Array; readonly commands: readonly Uint8Array[] }
  /** A step in the comparison of replicas. It changes no state. */
  | { readonly kind: "check"; readonly bytes: Uint8Array };

/** @throws DecodeError when the value does not consist of entries */
export function readEntries(value: Value): readonly ChosenEntry[] {
  const entries: ChosenEntry[] = [];
  const reader = new ByteReader(value);
  while (reader.remaining > 0) {
    const at = reader.offset;
    const sizeBytes = reader.u32("entry size");
    reader.skip(sizeBytes, "entry");
    entries.push(readEntry(value.subarray(at, reader.offset)));
  }
  return entries;
}

/** Describes a value, for example as "session 3 request 7". */
export function showValue(value: Value): string {
  if (value.length === 0) return "a no-op";
  if (isMembershipValue(value)) return `the members ${readMembers(value).members.join(", ")}`;
  try {
    return readEntries(value).map(showEntry).join(" and ");
  } catch (failure) {
    if (!(failure instanceof DecodeError)) throw failure;
    return `${value.length} bytes that are no requests`;
  }
}

export function showEntry(entry: ChosenEntry): string {
  switch (entry.kind) {
    case "open":
      return `the opening of a session by client ${entry.client}`;
    case "request":
      return `session ${entry.session} request ${entry.sequence}`;
    case "read":
      return `a read of client ${entry.client}`;
    case "close":
      return `the closing of session ${entry.session}`;
    case "due":
      return `${entry.commands.length} due commands`;
    case "check":
      return "a step of a comparison";
  }
}

function readEntry(bytes: Uint8Array): ChosenEntry {
  const reader = new ByteReader(bytes, 4);
  const kind = reader.u8("entry kind");
  const client = reader.u32("client");
  reader.u32("reply to");
  if (kind === 0) return { kind: "open", bytes, client, nonce: reader.integer("nonce") };
  if (kind === 2) {
    reader.integer("sequence");
    // The highest bit means that the client wants an answer immediately.
    return { kind: "read", bytes, client, queries: readCommands(reader, reader.u32("query count") & 0x7fffffff) };
  }
  if (kind === 3) return { kind: "close", bytes, client, session: reader.integer("session") };
  if (kind === 4) return { kind: "due", bytes, commands: readCommands(reader, reader.u32("command count")) };
  if (kind === 5) return { kind: "check", bytes };
  if (kind !== 1) throw new DecodeError("entry kind", 4, `0 to 5, got ${kind}`);
  const session = reader.integer("session");
  const sequence = reader.integer("sequence");
  const acknowledged = reader.integer("acknowledged");
  const commands = readCommands(reader, reader.u32("command count"));
  return { kind: "request", bytes, client, session, sequence, acknowledged, commands };
}

function readCommands(reader: ByteReader, count: number): readonly Uint8Array[] {
  const commands: Uint8Array[] = [];
  for (let index = 0; index < count; index++) commands.push(reader.bytes("command"));
  return commands;
}
