/**
 * How the backup in a node's target relates to the node's log. A cluster with the same name may have written it: a clone of the
 * server, or the cluster itself before its folders were emptied or replaced by old copies.
 */
import type { TailReport } from "@synod/actors";
import { mayPass } from "@synod/actors/internal";
import { maxEpochs, recordsOf, type BackupRecord, type LogRecords } from "@synod/machines/internal";
import { errorMessage } from "@synod/storage";
import type { Archive } from "./archive.ts";
import { BackupError, BadFile } from "./backup-error.ts";
import { findHead, type Head } from "./head.ts";

type Records = Pick<LogRecords, "first" | "bytes">;

/** The end of a backup. */
export interface End {
  readonly head: Head;
  /** Those of its newest file, unless that is missing or damaged. */
  readonly records: Records | undefined;
}

/** `ahead`: the node has not reached the end of the backup, so it cannot tell yet. */
export type Standing = "own" | "ahead" | "foreign";

/** Undefined if the backup has no log. Rejects if the target fails, or the node lacks the key. */
export async function readEnd(archive: Archive): Promise<End | undefined> {
  const head = await findHead(archive);
  if (head === undefined) return undefined;
  const file = await archive.readOrBad(head.newest.name).catch((cause: unknown) => {
    const why = errorMessage(cause);
    throw mayPass(why) ? new BackupError(`${why}; if only this file stays unreadable, remove it`, { cause }) : cause;
  });
  return { head, records: file instanceof BadFile ? undefined : { first: head.newest.first, bytes: file.body } };
}

/** @param own has the node's records from the first slot of the newest file on, as far as it still has them */
export function standingOf({ head, records }: End, own: Pick<TailReport, "slot" | "record" | "records">): Standing {
  // A copy has the same epochs until it has begun one of its own. Until then, only the values differ.
  if (records !== undefined && own.records !== undefined && differ(records, own.records)) return "foreign";
  const { slot } = head.newest.last;
  if (own.slot < slot) return "ahead";
  const epochs = own.record?.epochs ?? [];
  const isForgotten = epochs.length === maxEpochs && epochAt(own.record, slot) === undefined;
  return head.epoch === undefined || isForgotten || head.epoch === epochAt(own.record, slot) ? "own" : "foreign";
}

export function epochAt(record: BackupRecord | undefined, slot: number): string | undefined {
  return record?.epochs.findLast(({ firstSlot }) => firstSlot <= slot)?.id;
}

function differ(one: Records, other: Records): boolean {
  const values = new Map(Array.from(recordsOf(one.first, one.bytes), ({ slot, value }) => [slot, value]));
  return [...recordsOf(other.first, other.bytes)].some(
    ({ slot, value }) => Buffer.compare(values.get(slot) ?? value, value) !== 0,
  );
}
