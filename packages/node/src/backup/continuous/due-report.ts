/** What the leader's replica proposes when its writer reports on the backup. */
import { backupSection, encodeSectionCommand } from "@synod/node-state/internal";
import type { BackupPlace, BackupState, BackupReport } from "@synod/node-state/internal";
import type { DueCommand, DueHost } from "@synod/replica/internal";

/** The command that brings the replicated state up to date, unless it is. */
export function dueBackupReport(
  state: BackupState,
  report: BackupReport | undefined,
  members: DueHost["members"],
): readonly DueCommand[] {
  if (report === undefined) return [];
  const { epoch } = report;
  const place = report.place && replaces(report.place, state.place, members) ? report.place : undefined;
  if (place === undefined && state.epochs.at(-1)?.id === epoch) return [];
  const write: DueCommand["write"] = (command) =>
    encodeSectionCommand(command, { section: backupSection.name, name: "report", input: { epoch, place } });
  return [{ name: `backup ${epoch} ${place?.archive} ${place?.head}`, afterMs: 0, write }];
}

function replaces(place: BackupPlace, known: BackupPlace | undefined, members: DueHost["members"]): boolean {
  if (known?.archive !== place.archive) return true;
  if (place.head > 0) return place.head !== known.head || place.target !== known.target;
  // A backup begins anew only in a target that all nodes name. Otherwise each leader could begin one of its own.
  const targets = members.flatMap((facts) => (facts?.["isDown"] === true ? [] : (facts?.["backup"] ?? [])));
  return place.target !== known.target && targets.every((target) => target === place.target);
}
