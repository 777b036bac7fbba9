/** The state machine on which the log of a backup is replayed. */
import { importDefinitions, importMachine, reportRejectionsOf, type MachineModule } from "@synod/actors/internal";
import { builtInMachines, StoreWithMachines, type StateMachine } from "@synod/machines/internal";
import { errorMessage } from "@synod/storage/internal";
import { KeyValueMachine, storeMachine } from "@synod/store/internal";
import type { ByteReader, ByteWriter } from "@synod/wire";
import { BackupError } from "./backup-error.ts";
import type { Manifest } from "./snapshots.ts";

/** The user's code that the nodes ran, as in their configuration. */
export interface MachineCode {
  readonly machines?: readonly string[] | undefined;
  readonly machine?: MachineModule | undefined;
}

/** One slot may write many revisions, so a replay must be able to end inside it. */
export class ReplayedStore extends StoreWithMachines {
  lastRevision = Infinity;
  /** The revision before the last command. One command of an import writes many. */
  previousRevision = 0;

  get revision(): number {
    return this.store.revisions?.current ?? 0;
  }

  override apply(command: ByteReader, reply: ByteWriter, slot?: number): void {
    if (this.revision >= this.lastRevision) return;
    this.previousRevision = this.revision;
    super.apply(command, reply, slot);
  }
}

/** Rejects with a BackupError if the code cannot be loaded, or is not that of the backup. */
export async function machineFor(manifest: Manifest, code: MachineCode): Promise<StateMachine> {
  const machine = await load(code).catch((cause: unknown) => {
    throw new BackupError(`the code of a machine cannot be loaded: ${errorMessage(cause)}`, { cause });
  });
  const named = (name: string, version: unknown): string =>
    version === undefined ? name : `${name} version ${version}`;
  const [found, given] = [named(manifest.machine, manifest.version), named(machine.name, Object(machine).version)];
  if (found === given) return machine;
  const remedy = manifest.machine === storeMachine ? "leave out" : "name its code with";
  throw new BackupError(`the backup contains ${found}, not ${given}; ${remedy} --machine-module and --machine-factory`);
}

async function load({ machines = [], machine }: MachineCode): Promise<StateMachine> {
  for (const url of machine === undefined ? machines : [machine.url]) reportRejectionsOf(url);
  if (machine === undefined) {
    const definitions = await importDefinitions(machines.map((url) => ({ url })));
    return new ReplayedStore(new KeyValueMachine(), [...builtInMachines, ...definitions]);
  }
  const make = (await importMachine(machine))[machine.factory];
  if (typeof make !== "function") throw new TypeError(`${machine.url} exports no function named ${machine.factory}`);
  return make();
}
