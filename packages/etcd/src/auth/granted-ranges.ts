/** The keys that the roles of a user allow. A single call may check thousands of keys, so the ranges are sorted only once. */
import type { KeyBounds } from "@synod/store/internal";
import { isOpen } from "../ranges.ts";
import { root, type Accounts, type User } from "./accounts.ts";
import { unpooled } from "../unpooled.ts";

type Use = "READ" | "WRITE";

/** Accounts never change: each change makes new ones. */
const granted = new WeakMap<Accounts, Map<User, Record<Use, readonly KeyBounds[]>>>();

/** Whether the roles of a user together allow access to the whole range. */
export function mayUse(
  accounts: Accounts,
  user: User,
  use: Use,
  key: Uint8Array,
  end: Uint8Array = new Uint8Array(),
): boolean {
  if (user.roles.includes(root)) return true;
  const range = lastFrom(rangesOf(accounts, user)[use], key);
  return range !== undefined && reaches(range, boundsOf(key, end).behind);
}

export function rangesOf(accounts: Accounts, user: User): Record<Use, readonly KeyBounds[]> {
  const byUser = granted.get(accounts) ?? new Map<User, Record<Use, readonly KeyBounds[]>>();
  const ranges = byUser.get(user) ?? { READ: merged(accounts, user, "READ"), WRITE: merged(accounts, user, "WRITE") };
  granted.set(accounts, byUser.set(user, ranges));
  return ranges;
}

/** The granted ranges in order, with a gap between each two. */
function merged(accounts: Accounts, { roles }: User, use: Use): readonly KeyBounds[] {
  const sorted = roles
    .flatMap((role) => accounts.roles[role] ?? [])
    .filter(({ type }) => type === use || type === "READWRITE")
    .map(({ key, end }) => boundsOf(Buffer.from(key, "base64"), Buffer.from(end, "base64")))
    .sort((one, other) => Buffer.compare(one.start, other.start));
  const ranges: KeyBounds[] = [];
  for (const range of sorted) {
    const last = ranges.at(-1);
    if (last === undefined || !reaches(last, range.start)) ranges.push(range);
    else if (!reaches(last, range.behind)) ranges[ranges.length - 1] = { start: last.start, behind: range.behind };
  }
  return ranges.map(({ start, behind }) => ({ start: unpooled(start), behind: behind && unpooled(behind) }));
}

/** The last range that begins at the key or before it, by binary search. */
function lastFrom(ranges: readonly KeyBounds[], key: Uint8Array): KeyBounds | undefined {
  let low = 0;
  let high = ranges.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (Buffer.compare(ranges[middle]?.start ?? key, key) <= 0) low = middle + 1;
    else high = middle;
  }
  return ranges[low - 1];
}

/** Whether the range continues at least up to this bound. */
function reaches({ behind }: KeyBounds, bound: KeyBounds["behind"]): boolean {
  return behind === undefined || (bound !== undefined && Buffer.compare(behind, bound) >= 0);
}

function boundsOf(start: Uint8Array, end: Uint8Array): KeyBounds {
  if (isOpen(end)) return { start, behind: undefined };
  // A range without keys needs the permission for its first key, like a single key.
  return { start, behind: Buffer.compare(start, end) < 0 ? end : Buffer.concat([start, Uint8Array.of(0)]) };
}
