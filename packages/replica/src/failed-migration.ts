import type { StateMachine } from "./machine.ts";

/** The key of a property that only Synod's own machines have. A thread may load two copies of this module. */
export const failedMigrationSlot = Symbol.for("synod.machine.failedMigrationSlot");

export interface MigratingMachine extends StateMachine {
  /** The last slot in which a migration has thrown, or 0. With corrected code, a replay would give other answers from there on. */
  readonly [failedMigrationSlot]?: number;
}
