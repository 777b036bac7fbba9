import { backupRecord } from "./backup-record.ts";
import type { MachineDefinition } from "./defined/definition.ts";
import { queues } from "./jobs/queues.ts";
import { schedules } from "./jobs/schedules.ts";
import { peerNames } from "./peer-names.ts";
import { revisionTimes } from "./revision-times.ts";
import { revokedKeys } from "./revoked-keys.ts";

/** The built-in machines that a peer is assumed to have before it has greeted, because a wiped peer needs one of them to return. */
export const firstBuiltInMachines: readonly MachineDefinition[] = [peerNames, queues, schedules];

/** The machines that every node has. Clusters replay their logs with this code, so a change needs a new version. */
export const builtInMachines: readonly MachineDefinition[] = [
  ...firstBuiltInMachines,
  revisionTimes,
  revokedKeys,
  backupRecord,
];
