/**
 * Answers watches with the changes that the store remembers.
 *
 * A place among the changes is a revision and the number of its earlier changes. Older watches know only slots. In
 * answers to them, revisions replace slots, which works because the first revision is higher than all earlier slots.
 */
import { byteString, type ByteWriter } from "@synod/wire";
import type { ChangesByKey } from "../watches/changes-by-key.ts";
import { replyKind, type ChangePlace } from "../format/key-value.ts";
import { answerBytes, writeChanges, writeHeld } from "./recent-writes.ts";
import type { Recent } from "@synod/replica/internal";
import type { Revisions } from "../revisions/revisions.ts";

/** The highest slot in which the revisions of an empty store may begin at 1, below the slots that watches have seen. */
export const newStoreSlots = 16;

type Found = "some" | "none" | "forgotten";

/** The keys with a prefix that were written from a place on, each once, with their present values. */
export function writeNewest(
  revisions: Revisions,
  byKey: ChangesByKey,
  prefix: Uint8Array,
  asked: ChangePlace,
  recent: Recent,
  reply: ByteWriter,
): Found {
  const { first, current, compacted, log, state } = revisions;
  const { versions } = state.entries;
  if (asked.slot <= first && first > 1) return writeOlder(revisions, prefix, asked, recent, reply);
  const from = revisions.placeFor(asked, recent);
  // No revision is that high yet, so this is the slot of a watch that began before the revisions. It must read all keys again. The
  // place can also be a revision that this replica has not reached. Then the watch asks the leader, and continues.
  const isSlot = first === 1 && asked.slot > current + 1 && asked.slot <= newStoreSlots + 1;
  if (isSlot || (from.slot < compacted && compacted > 1)) {
    reply.u8(replyKind.forgotten);
    return "forgotten";
  }
  const start = log.after(from.slot - 1) + from.index;
  const { changes, next: end } = byKey.since(byteString(prefix), start);
  /** The last change of each key. */
  const last = new Map<string, number>();
  for (const change of changes) {
    const name = byteString(versions.key(log.keyOf(change)));
    last.delete(name);
    last.set(name, change);
  }
  reply.u8(replyKind.changes);
  const countAt = reply.length;
  reply.u32(0);
  let next = end;
  let count = 0;
  for (const change of last.values()) {
    if (reply.length - countAt >= answerBytes) {
      next = change;
      break;
    }
    const key = versions.key(log.keyOf(change));
    reply.integer(log.revision(change));
    reply.bytes(key);
    const held = state.find(key, 0, key.length);
    reply.u8(held < 0 ? 0 : 1);
    if (held >= 0) writeHeld(state, held, reply);
    count += 1;
  }
  reply.setU32(countAt, count);
  writePlace(revisions, next, Math.max(from.slot, current + 1), reply);
  return last.size === 0 && next === log.next ? "none" : "some";
}

/**
 * The same for a watch that continues from a slot before the store had revisions. The replica must remember the
 * commands since then.
 */
function writeOlder(
  { first, current, state }: Revisions,
  prefix: Uint8Array,
  from: ChangePlace,
  recent: Recent,
  reply: ByteWriter,
): Found {
  const before: Recent = {
    slot: first,
    visit: () => undefined,
    written(beginning, start) {
      const all = recent.written(beginning, start);
      const writes = all?.writes.filter(({ slot }) => slot <= first);
      return all && writes && { writes, next: Math.min(all.next, first + 1) };
    },
    wait: () => undefined,
  };
  const found = writeChanges(state, prefix, from, before, reply);
  return found === "none" && current > first ? "some" : found;
}

/** Writes the place of the change with this number, or `end` if there is no such change yet. */
export function writePlace({ log }: Revisions, change: number, end: number, reply: ByteWriter): void {
  const revision = change < log.next ? log.revision(change) : end;
  reply.integer(revision);
  reply.u32(change < log.next ? change - log.after(revision - 1) : 0);
}
