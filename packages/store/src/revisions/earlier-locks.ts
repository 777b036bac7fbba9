/**
 * Earlier releases kept a holder in a key: that of a lock under its name, those of a semaphore under its name and the ids of their
 * leases. Such a holder may still run when a program of this release asks for the same lock, and the two must not both have it.
 */
import { RefusalError, utf8Text } from "@synod/replica/internal";
import { byteString } from "@synod/wire/internal";
import type { Place } from "../format/locks.ts";
import { numberOf } from "../format/transactions.ts";
import { absent } from "../memory/key-table.ts";
import { newStamp } from "../memory/versions.ts";
import type { Revisions } from "./revisions.ts";

const start = '{"token":';
/** A program in JavaScript may have passed any value as the holder. */
const heldRecord =
  /^\{"token":(\d{1,15}),"id":"\w+"(?:,"holder":"?(.*?)"?)?,"ttlMs":(?:null|(\d{1,8})(?:\.\d+)?,"beat":\d+)\}$/s;

function readRecord(value: Uint8Array): RegExpExecArray | null {
  return byteString(value.subarray(0, start.length)) === start ? heldRecord.exec(byteString(value)) : null;
}

/** Deletes the keys of the earlier holders of a lock, and returns places that keep others out for as long as they may rely on it. */
export function takeEarlierHolders(revisions: Revisions, name: string): readonly Omit<Place, "renewal">[] {
  const { state, leases } = revisions;
  const key = Uint8Array.from(name, (each) => each.charCodeAt(0));
  const entries = name.startsWith("\0semaphore/") ? [...state.keys(key)] : [state.find(key, 0, key.length)];
  const stamp = newStamp();
  const holders = entries.flatMap((entry) => {
    const [, digits, holder, ms] = (entry === absent ? null : readRecord(state.entries.value(entry))) ?? [];
    if (digits === undefined) return [];
    revisions.readStamp(state.entries.place(entry), stamp);
    const leaseMs = 1000 * Math.min(leases.get(numberOf(stamp.leaseLow, stamp.leaseHigh))?.ttlSeconds ?? 0, 86_400);
    const token = Math.max(1, Number(digits));
    const ttlMs = ms === undefined ? leaseMs : Number(ms);
    return [{ entry, id: token, token, size: 1, ttlMs, holder: holder && utf8Text(holder) }];
  });
  revisions.deleteAll(holders.map(({ entry }) => entry));
  revisions.commit();
  return holders;
}

/** Once a client has used the locks of the store, earlier clients can neither take nor confirm theirs. @throws RefusalError */
export function refuseEarlierHolder({ locks }: Revisions, value: Uint8Array): void {
  if (locks.clock === 0 || readRecord(value) === null) return;
  throw new RefusalError("other programs use the locks of a later release of Synod: upgrade this program, too");
}
