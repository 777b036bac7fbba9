/** All faults. */
import { clock } from "./clock.ts";
import { recover, restore } from "./disasters.ts";
import { full } from "./disk.ts";
import type { Fault } from "./fault.ts";
import { damage, wipe } from "./healing.ts";
import { cut, delay, isolate, loss, oneWay } from "./links.ts";
import { grow, replace } from "./members.ts";
import { oldFolder } from "./old-folder.ts";
import type { FaultName } from "./names.ts";
import { blackout, kill, pause } from "./processes.ts";
import { damageRows, killInCommit, loseRows } from "./rows.ts";

export const faults: Readonly<Record<FaultName, Fault>> = {
  kill,
  blackout,
  pause,
  cut,
  "one-way": oneWay,
  isolate,
  loss,
  delay,
  full,
  clock,
  grow,
  replace,
  "old-folder": oldFolder,
  wipe,
  damage,
  "kill-in-commit": killInCommit,
  "lose-rows": loseRows,
  "damage-rows": damageRows,
  restore,
  recover,
};
