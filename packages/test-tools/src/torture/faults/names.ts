/** The names of all faults. */
export const faultNames = [
  "kill",
  "blackout",
  "pause",
  "cut",
  "one-way",
  "isolate",
  "loss",
  "delay",
  "full",
  "clock",
  "grow",
  "replace",
  "old-folder",
  "wipe",
  "damage",
  "kill-in-commit",
  "lose-rows",
  "damage-rows",
  "restore",
  "recover",
] as const;

export type FaultName = (typeof faultNames)[number];
