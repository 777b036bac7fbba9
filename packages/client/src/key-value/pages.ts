/** The options and the answers of calls that list keys page by page. */
import { limits } from "@synod/protocol";
import type { QueryOptions } from "../base/admission.ts";
import type { Known } from "../base/known-options.ts";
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

/** @throws RangeError */
export function mostOf(limit: number = limits.listedKeys): number {
  if (Number.isInteger(limit) && limit > 0) return Math.min(limit, limits.listedKeys);
  throw new RangeError(`limit: expected an integer from 1, got ${limit}`);
}
