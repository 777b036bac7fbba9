/** Up to format 5, replicas ran the commands of users' machines. Only the replay of such a log imports their modules beside a replica. */
import type { EarlierCodeOf } from "@synod/node-state/internal";
import { MachineError } from "@synod/replica/internal";
import { errorMessage } from "@synod/storage/internal";
import type { DefinitionsModule } from "./control.ts";
import { importDefinitions } from "./definitions.ts";
import { reportRejectionsOf } from "./stray-rejections.ts";

/** If the import fails, only a replay that needs the code fails. */
export async function importEarlierCode(
  modules: readonly DefinitionsModule[],
  report?: (message: string) => void,
): Promise<EarlierCodeOf> {
  for (const { url } of modules) reportRejectionsOf(url, report);
  try {
    const definitions = await importDefinitions(modules);
    return (machine) => definitions.find(({ name }) => name === machine);
  } catch (failure) {
    return (machine) => {
      const why = `the log of an earlier release has commands for it, and the import has failed: ${errorMessage(failure)}`;
      throw new MachineError(machine, "code", why);
    };
  }
}

/** Halts a replica, so that its thread imports the code and starts it again. */
export const notImported: EarlierCodeOf = (machine) => {
  throw new MachineError(machine, "import", "the log of an earlier release has commands for it");
};
