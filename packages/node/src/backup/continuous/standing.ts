/**
 * How a backup relates to a node's log. A cluster with the same name may have written it: a clone of the server, or the cluster
 * itself before its folders were emptied or replaced by old copies.
 */
import { maxEpochs, type BackupState } from "@synod/node-state/internal";
import { headersOf, recordsOf, type LogRecords } from "@synod/replica/internal";
import { crc32c } from "@synod/wire";
import type { TailReport } from "../../thread-calls/calls.ts";

/** Identifies the history up to a slot. Without a checksum or an epoch, any will do. */
export interface Mark {
  readonly slot: number;
  /** Of the value in that slot. */
  readonly checksum?: number | undefined;
  readonly epoch?: string | undefined;
}

/** `ahead`: the node has not reached the mark, so it cannot tell yet. */
export type Standing = "own" | "ahead" | "foreign";

/** The marks of the last slot, and of the last one with a request of a client. */
export function marksOf(
  { first, bytes }: Pick<LogRecords, "first" | "bytes">,
  backupState?: BackupState,
): { readonly last: Mark | undefined; readonly request: Mark | undefined } {
  const slots = [...recordsOf(first, bytes)];
  const request = slots.findLast(({ value }) => [...headersOf(value)].some(({ kind }) => kind === "request"));
  const markOf = (each: typeof request): Mark | undefined =>
    each && { slot: each.slot, checksum: crc32c(each.value), epoch: epochAt(backupState, each.slot) };
  return { last: markOf(slots.at(-1)), request: markOf(request) };
}

/** @param own has the node's records from the slot of the mark on, as far as it still has them */
export function standingOf(mark: Mark, own: Pick<TailReport, "slot" | "backupState" | "records">): Standing {
  if (own.slot < mark.slot) return "ahead";
  // A copy has the same epochs until it has begun one of its own. Until then, only the values differ.
  const [found] = own.records?.first === mark.slot ? recordsOf(mark.slot, own.records.bytes) : [];
  if (found !== undefined && mark.checksum !== undefined && crc32c(found.value) !== mark.checksum) return "foreign";
  const epoch = epochAt(own.backupState, mark.slot);
  const isForgotten = epoch === undefined && own.backupState?.epochs.length === maxEpochs;
  return mark.epoch === undefined || isForgotten || mark.epoch === epoch ? "own" : "foreign";
}

function epochAt(backupState: BackupState | undefined, slot: number): string | undefined {
  return backupState?.epochs.findLast(({ firstSlot }) => firstSlot <= slot)?.id;
}
