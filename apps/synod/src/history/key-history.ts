/** The changes of one key that the store still has. */
import type { KeyValueClient } from "@synod/client";
import { internalsOf } from "@synod/client/internal";
import { markOf, type TimeMark } from "@synod/node-state/internal";
import { StoreError, type KeyChange, type KeyRecord } from "@synod/store/internal";
import { changesUntilNow } from "./past.ts";

export interface KeyHistory {
  /** The oldest revision whose changes were read. */
  readonly begin: number;
  /** The version from before that revision, if the key existed then. */
  readonly before: KeyRecord | undefined;
  /** The number of changes that were left out, because there are enough newer ones. */
  readonly omitted: number;
  readonly changes: readonly KeyChange[];
}

/** A full history loses its oldest revision with each write, so each further attempt begins later. */
export async function readHistory(client: KeyValueClient, key: Uint8Array, limit: number): Promise<KeyHistory> {
  let begin = Math.max(1, (await internalsOf(client).status()).compacted);
  for (let margin = 0; ; margin = 2 * margin + 1) {
    try {
      return await readFrom(client, key, begin, limit);
    } catch (failure) {
      if (!(failure instanceof StoreError && failure.reason === "compacted")) throw failure;
      begin = Math.min(failure.revision + margin, (await internalsOf(client).status()).revision);
    }
  }
}

async function readFrom(client: KeyValueClient, key: Uint8Array, begin: number, limit: number): Promise<KeyHistory> {
  let [before] = (await client.range({ key })).records;
  const changes: KeyChange[] = [];
  let count = 0;
  for await (const revision of changesUntilNow(client, { key, from: begin, previous: true })) {
    for (const { kind, record, previous } of revision.changes) {
      if (count++ === 0) before = previous;
      if (changes.push({ kind, record }) > limit) changes.shift();
    }
  }
  return { begin, before, omitted: count - changes.length, changes };
}

/** The value that this revision has put. Undefined if it has put none, or if the store no longer has it. */
export async function readVersion(
  client: KeyValueClient,
  key: Uint8Array,
  revision: number,
): Promise<Uint8Array | undefined> {
  const record = await client.range({ key, revision }).then(
    ({ records }) => records[0],
    async (failure: unknown) => {
      if (!(failure instanceof StoreError && failure.reason === "compacted")) throw failure;
      // A version outlives its revision until the history has lost the next one, too.
      return (await readHistory(client, key, 1)).before;
    },
  );
  return record?.modRevision === revision ? record.value : undefined;
}

/** Undefined if the revision has no mark yet, or is older than all marks. */
export function timeOf(marks: readonly TimeMark[], revision: number): number | undefined {
  return revision < (marks[0]?.revision ?? Infinity) ? undefined : markOf(marks, revision)?.atMs;
}
