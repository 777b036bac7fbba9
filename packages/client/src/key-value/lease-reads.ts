/** Queries about leases. Each asks for one answer first, which shows one moment, and for pages only if that answer is too large. */
import { CommandRefused } from "@synod/calls/internal";
import {
  encodeLease,
  encodeLeases,
  readKeys,
  readLease,
  readLeases,
  encodeLaterLeases,
  encodeLeaseKeys,
} from "@synod/store/internal";
import type { LeaseRecord } from "@synod/store/internal";
import type { ByteReader, ByteWriter } from "@synod/wire";

type Ask = <Answer>(encode: (query: ByteWriter) => void, decode: (reply: ByteReader) => Answer) => Promise<Answer>;

export async function describeLease(id: bigint, withKeys: boolean, ask: Ask): Promise<LeaseRecord> {
  const whole = withKeys && (await ask((query) => encodeLease(query, id, true), readLease).catch(unlessTooLarge));
  if (whole) return whole;
  const lease = await ask((query) => encodeLease(query, id, false), readLease);
  let { keys } = lease;
  for (let hasMore = withKeys; hasMore;) {
    const page = await ask((query) => encodeLeaseKeys(query, id, keys.at(-1)), readKeys);
    keys = keys.concat(page.keys);
    hasMore = page.more;
  }
  return { ...lease, keys };
}

export async function listLeases(ask: Ask): Promise<readonly bigint[]> {
  const whole = await ask(encodeLeases, readLeases).catch(unlessTooLarge);
  if (whole) return whole;
  const ids: bigint[] = [];
  for (;;) {
    const page = await ask((query) => encodeLaterLeases(query, ids.at(-1) ?? 0n), readLeases);
    if (page.length === 0) return ids;
    for (const id of page) ids.push(id);
  }
}

function unlessTooLarge(failure: unknown): undefined {
  if (!(failure instanceof CommandRefused && failure.outcome === "unanswered")) throw failure;
}
