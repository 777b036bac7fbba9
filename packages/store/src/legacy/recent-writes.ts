/**
 * Reports recently written keys with their present values. A key that was written several times is reported once, at
 * its last write.
 */
import { limits } from "@synod/protocol";
import { byteString, type ByteWriter } from "@synod/wire";
import { replyKind, type ChangePlace } from "../format/key-value.ts";
import { writeHeld } from "../key-calls.ts";
import { absent } from "../memory/key-table.ts";
import type { KeyValueState } from "../memory/key-value-state.ts";
import type { Recent } from "@synod/replica/internal";

/** An answer ends after this number of bytes; one more value still fits. */
export const answerBytes = limits.answerBytes / 4;

/** @returns whether there are changes, or `forgotten` if the replica no longer remembers all of them */
export function writeChanges(
  state: KeyValueState,
  prefix: Uint8Array,
  from: ChangePlace,
  recent: Recent,
  reply: ByteWriter,
): "some" | "none" | "forgotten" {
  const found = recent.written(byteString(prefix), from.slot);
  if (found === undefined) {
    reply.u8(replyKind.forgotten);
    return "forgotten";
  }
  const written = found.writes.filter(({ slot, index }) => slot > from.slot || index >= from.index);
  reply.u8(replyKind.changes);
  const countAt = reply.length;
  reply.u32(0);
  let next: ChangePlace = found.next > from.slot ? { slot: found.next, index: 0 } : from;
  let count = 0;
  for (const { part, slot, index } of written) {
    if (reply.length - countAt >= answerBytes) {
      next = { slot, index };
      break;
    }
    const key = bytesOf(part);
    reply.integer(slot);
    reply.bytes(key);
    const number = state.find(key, 0, key.length);
    reply.u8(number === absent ? 0 : 1);
    if (number !== absent) writeHeld(state, number, reply);
    count += 1;
  }
  reply.setU32(countAt, count);
  reply.integer(next.slot);
  reply.u32(next.index);
  return written.length === 0 && found.next > recent.slot ? "none" : "some";
}

/** The key, from the name of its part of the state. */
function bytesOf(part: string): Uint8Array {
  return Uint8Array.from(part, (character) => character.charCodeAt(0));
}
