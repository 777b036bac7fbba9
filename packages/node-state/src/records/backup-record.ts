/**
 * What the cluster knows about its continuous backup. By this record, a node tells the backup of its own history from that of a
 * copy of the cluster, and a target without the backup from one that is new. The leader's replica proposes what its writer reports.
 */
import type { DueCommand, DueHost } from "@synod/replica/internal";
import { defineRecord, encodeRecordCommand } from "./definition.ts";

export interface BackupPlace {
  /** The setting of the nodes, and the folder in that target. */
  readonly target: string;
  readonly archive: string;
  readonly isEncrypted: boolean;
  /** The backup has at least reached this slot; 0 if it is about to begin. */
  readonly head: number;
}

/**
 * Each leader that writes the backup puts a random id into the log. Two logs with the same epoch at a slot have a common history, as with
 * the terms of Raft (Ongaro and Ousterhout, §5.3). Ballots would not do, because a copy of a cluster chooses the same ones.
 */
export interface Epoch {
  readonly id: string;
  readonly firstSlot: number;
}

export interface BackupRecord {
  place: BackupPlace | undefined;
  /** The last ones, from the oldest to the newest. */
  epochs: Epoch[];
}

/** What the writer of a node wants the record to say. Without a place, that stays as it is. */
export interface BackupReport {
  readonly epoch: string;
  readonly place: BackupPlace | undefined;
}

export const maxEpochs = 100;

export const backupRecord = defineRecord({
  name: "synod/backup",
  initial: (): BackupRecord => ({ place: undefined, epochs: [] }),
  commands: {
    report(state, { epoch, place }: BackupReport, { slot }): void {
      if (place !== undefined) state.place = place;
      if (state.epochs.at(-1)?.id !== epoch) state.epochs.push({ id: epoch, firstSlot: slot });
      if (state.epochs.length > maxEpochs) state.epochs.shift();
    },
  },
  queries: {},
});

/** The command that brings the record up to date, unless it is. */
export function dueBackupReport(
  record: BackupRecord,
  report: BackupReport | undefined,
  members: DueHost["members"],
): readonly DueCommand[] {
  if (report === undefined) return [];
  const { epoch } = report;
  const place = report.place && replaces(report.place, record.place, members) ? report.place : undefined;
  if (place === undefined && record.epochs.at(-1)?.id === epoch) return [];
  const write: DueCommand["write"] = (command) =>
    encodeRecordCommand(command, { record: backupRecord.name, name: "report", input: { epoch, place } });
  return [{ name: `backup ${epoch} ${place?.archive} ${place?.head}`, afterMs: 0, write }];
}

function replaces(place: BackupPlace, recorded: BackupPlace | undefined, members: DueHost["members"]): boolean {
  if (recorded?.archive !== place.archive) return true;
  if (place.head > 0) return place.head !== recorded.head || place.target !== recorded.target;
  // A backup begins anew only in a target that all nodes name. Otherwise each leader could begin one of its own.
  const targets = members.flatMap((facts) => (facts?.["isDown"] === true ? [] : (facts?.["backup"] ?? [])));
  return place.target !== recorded.target && targets.every((target) => target === place.target);
}
