/** A folder without data looks like that of a new cluster, also if a restore or recovery was about to fill it. */
import { ConfigurationError } from "@synod/calls/internal";
import { nodeFiles } from "@synod/storage";

/** A restore or recovery creates this file before it reads the old data, which may take long. */
export const begunFile = "recovery.begun";

/** Earlier releases leave only the last two. */
const isLeftOver = (name: string): boolean =>
  name === begunFile || name === "recovery.new" || /^restored-state-[\da-f-]{36}/.test(name);

/** For a folder without data: why it must not start; undefined if it may. @throws StorageError */
export function unfinishedRecovery(folder: string): ConfigurationError | undefined {
  const names = nodeFiles().list(folder).filter(isLeftOver);
  if (names.length === 0) return undefined;
  return new ConfigurationError({
    message: `${folder}: a restore or recovery into this folder has not finished, so a start could form an empty cluster; repeat that command, or remove ${names.join(" and ")} from the folder to start without that data`,
  });
}
