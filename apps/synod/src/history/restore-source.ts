/** The keys of a prefix as of a time or a revision, from the history of the running cluster. */
import type { KeyValueClient, RemoteCluster } from "@synod/client";
import { internalsOf } from "@synod/client/internal";
import { markAsOf, markOf } from "@synod/node-state/internal";
import { StoreError, type KeyRange, type KeyRecord } from "@synod/store";
import { showTime } from "../time-flag.ts";
import { marksOf, patiently } from "./past.ts";
import type { Records } from "./restore-plan.ts";

export type Point = { readonly atMs: number } | { readonly revision: number };

async function* recordsAt(client: KeyValueClient, range: KeyRange, revision: number): AsyncGenerator<KeyRecord> {
  for await (const { records } of internalsOf(client).pages({ ...range, revision }, patiently)) yield* records;
}

/** The keys with which the earlier ones are compared. */
export async function* presentRecords(
  client: KeyValueClient,
  range: KeyRange,
  revision: number,
): AsyncGenerator<KeyRecord> {
  try {
    yield* recordsAt(client, range, revision);
  } catch (cause) {
    if (!(cause instanceof StoreError && cause.reason === "compacted")) throw cause;
    const advice = "run the command again, without --planned-at";
    throw new Error(`revision ${revision}, for which the plan is made, has been compacted; ${advice}`, { cause });
  }
}

export async function fromHistory(
  cluster: RemoteCluster,
  client: KeyValueClient,
  range: KeyRange,
  point: Point,
): Promise<Records> {
  const revision = "revision" in point ? point.revision : await revisionAsOf(cluster, client, point.atMs);
  async function* records(): AsyncGenerator<KeyRecord> {
    try {
      yield* recordsAt(client, range, revision);
    } catch (failure) {
      if (!(failure instanceof StoreError && failure.reason === "compacted")) throw failure;
      throw await tooOld(cluster, `revision ${revision}`, failure.revision);
    }
  }
  return { revision, records: records() };
}

async function revisionAsOf(cluster: RemoteCluster, client: KeyValueClient, atMs: number): Promise<number> {
  const marks = await marksOf(cluster);
  if (typeof marks === "string") throw new Error(`${marks}; use --revision`);
  const mark = markAsOf(marks, atMs, Date.now());
  if (mark !== undefined) return mark.revision;
  throw await tooOld(cluster, showTime(atMs), (await internalsOf(client).status(patiently)).compacted);
}

async function tooOld(cluster: RemoteCluster, asked: string, compacted: number): Promise<Error> {
  const marks = await marksOf(cluster);
  const mark = typeof marks === "string" ? undefined : markOf(marks, compacted);
  const time = mark === undefined ? "" : `, and the oldest time ${showTime(mark.atMs)}`;
  const advice = "name a continuous backup with --from";
  return new Error(
    `the history does not reach back to ${asked}: the oldest revision is ${compacted}${time}; ${advice}`,
  );
}
