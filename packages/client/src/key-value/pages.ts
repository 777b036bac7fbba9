/** The calls that list keys page by page. */
import { type QueryOptions, type Known, showValue } from "@synod/calls/internal";
import { limits } from "@synod/protocol";
import { encodeEntries, encodeKeys, readEntries, readEntriesAs, readKeysAs } from "@synod/store/internal";
import type { ByteReader, ByteWriter } from "@synod/wire";
import type { Session } from "../session/session.ts";
import { storeOptions } from "./write-options.ts";

/** Selects a part of the keys. */
export interface PageOptions extends QueryOptions {
  /** Only keys after this one: the `next` of the previous page. */
  readonly after?: string | Uint8Array | undefined;
  /** The largest number of keys on the page, at most and by default 1000. A page of long keys has fewer. */
  readonly limit?: number;
}

/** Keys in the order of their bytes, which for texts is that of their code points. */
export interface KeyPage<Key extends string | Uint8Array = string> {
  readonly keys: readonly Key[];
  /** The value for `after` to get the next page; undefined when there are no more keys. */
  readonly next: Key | undefined;
}

/** Keys with their values, in the order of the keys. */
export interface EntryPage<Data extends string | Uint8Array = string> {
  readonly entries: readonly { readonly key: Data; readonly value: Data }[];
  /** The value for `after` to get the next page; undefined when there are no more keys. */
  readonly next: Data | undefined;
}

export const pageOptions: Known<PageOptions> = { after: true, limit: true, ...storeOptions };

/** @param convert gets a view of the reply. A text is decoded straight from it, because a copy costs more than the decoding. */
export async function keyPage<Key extends string | Uint8Array>(
  session: Pick<Session, "query">,
  prefix: string | Uint8Array,
  { after, limit, ...options }: PageOptions = {},
  convert: (view: Uint8Array) => Key,
): Promise<KeyPage<Key>> {
  const most = mostOf(limit);
  const { keys, more } = await session.query(
    (query) => encodeKeys(query, prefix, after, most),
    (reply) => readKeysAs(reply, convert),
    options,
  );
  return { keys, next: more ? keys.at(-1) : undefined };
}

/** Like `keyPage`, but with values. */
export async function entryPage<Data extends string | Uint8Array>(
  session: Pick<Session, "query">,
  prefix: string | Uint8Array,
  { after, limit, ...options }: PageOptions = {},
  convert: (view: Uint8Array) => Data,
): Promise<EntryPage<Data>> {
  const most = mostOf(limit);
  const { entries, more } = await session.query(
    (query) => encodeEntries(query, prefix, after, most),
    (reply) => readEntriesAs(reply, convert),
    options,
  );
  return { entries, next: more ? entries.at(-1)?.key : undefined };
}

/** @throws RangeError */
function mostOf(limit: number = limits.listedKeys): number {
  if (Number.isInteger(limit) && limit > 0) return Math.min(limit, limits.listedKeys);
  throw new RangeError(`limit: expected an integer from 1, got ${showValue(limit)}`);
}

/** Writes a query for the revision of the next write. `readRevision` reads the answer. */
export function encodeWhere(query: ByteWriter): void {
  encodeEntries(query, "", undefined, 0);
}

export function readRevision(reply: ByteReader): number {
  return readEntries(reply).slot + 1;
}
