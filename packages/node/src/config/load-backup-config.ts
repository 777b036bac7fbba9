/** The settings with which a command reads a continuous backup. They are those of a node, whose other settings are ignored. */
import type { ConfigurationError } from "@synod/cluster";
import * as Effect from "effect/Effect";
import type { MachineCode } from "../backup/continuous/replayed-machine.ts";
import { backupConflicts } from "./backup-settings.ts";
import { check, failWithAll, showConflicts } from "./faults.ts";
import { draftOf } from "./load-node-config.ts";
import type { BackupConfig } from "./node-config.ts";
import { nodeFields } from "./node-schema.ts";
import type { Path } from "./settings.ts";
import { readSources, type Sources } from "./sources.ts";
import { nodeVariables, type NodeFlag } from "./variables.ts";

const fields = { backup: nodeFields.backup, machines: nodeFields.machines, machine: nodeFields.machine };

/** The variables that a reader needs. */
export const readingVariables = nodeVariables.filter(({ path, value }) => path[0] in fields && value !== "NUMBER");

export const loadBackupConfig = Effect.fnUntraced(function* (
  sources: Sources<NodeFlag>,
): Effect.fn.Return<MachineCode & { readonly backup: BackupConfig }, ConfigurationError> {
  const { settings, unread, misspelt } = readSources(sources, nodeVariables);
  if (unread.length > 0) yield* failWithAll([...unread, ...misspelt]);
  const all = Object.fromEntries(Object.entries(settings.all).filter(([name]) => name in fields));
  const { sound, faults } = check(fields, { all, originOf: (path: Path) => settings.originOf(path) });
  const { backup, machines, machine } = draftOf(sound, settings);
  const missing =
    "backup" in all
      ? []
      : ["name the backup with --backup FOLDER or s3://BUCKET/PREFIX, or the configuration of a node with --config"];
  const conflicts = showConflicts(settings, backup === undefined ? [] : backupConflicts(backup));
  yield* failWithAll([...misspelt, ...missing, ...faults, ...conflicts]);
  if (backup === undefined) return yield* Effect.die(new Error("the backup is missing, but no fault was reported"));
  return { backup, machines, machine };
});
