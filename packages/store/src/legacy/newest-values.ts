/**
 * Answers the watches of earlier clients, which get only the newest value of each changed key.
 *
 * A place among the changes is a revision and the number of its earlier changes. Older watches know only slots. In
 * answers to them, revisions replace slots, which works because the first revision is higher than all earlier slots.
 */
import { byteString, type ByteReader, type ByteWriter } from "@synod/wire";
import type { ChangesByKey } from "../watches/changes-by-key.ts";
import { replyKind, type ChangePlace } from "../format/key-value.ts";
import { writePlace } from "../watches/history.ts";
import { answerBytes, writeChanges } from "./recent-writes.ts";
import type { KeyValueState } from "../memory/key-value-state.ts";
import { writeHeld, type KeyCalls } from "../key-calls.ts";
import type { Recent } from "@synod/replica/internal";
import type { Revisions } from "../revisions/revisions.ts";

/** The highest slot in which the revisions of an empty store may begin at 1, below the slots that watches have seen. */
export const newStoreSlots = 16;

type Found = "some" | "none" | "forgotten";

/** Answers the query `changes` after its kind. Without revisions, the changes are those of the replica's recent commands. */
export function answerNewest(
  keys: KeyCalls,
  query: ByteReader,
  recent: Recent,
  reply: ByteWriter,
  source: { readonly revisions: Revisions; readonly byKey: ChangesByKey } | { readonly state: KeyValueState },
): void {
  const prefix = keys.readKey(query);
  const from = { slot: query.integer("from slot"), index: query.u32("from place") };
  const mayWait = query.flag("may wait");
  query.end("changes");
  const found =
    "state" in source
      ? writeChanges(source.state, prefix, from, recent, reply)
      : writeNewest(source.revisions, source.byKey, prefix, from, recent, reply);
  if (found === "none" && mayWait) recent.wait(byteString(prefix));
}

/** The keys with a prefix that were written from a place on, each once, with their present values. */
function writeNewest(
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
  const beginning = byteString(prefix);
  const { changes, next: end } = byKey.since(beginning, start);
  /** The last change of each key. */
  const last = new Map<string, number>();
  for (const change of changes) {
    const name = byteString(versions.key(log.keyOf(change)));
    if (!name.startsWith(beginning)) continue;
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
  writePlace(revisions, next, { slot: Math.max(from.slot, current + 1), index: 0 }, reply);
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
