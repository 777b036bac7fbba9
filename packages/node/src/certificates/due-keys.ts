/** What the leader's replica proposes, so that the revoked keys get into the replicated state and its backups. */
import { encodeSectionCommand, maxRevokedKeys, revokedKeys, type RevokedKey } from "@synod/node-state/internal";
import type { DueCommand } from "@synod/replica/internal";

const keysPerCommand = 500;

/** The command that adds the keys which a node knows and the state lacks. */
export function dueKeys(
  replicated: ReadonlyMap<string, RevokedKey>,
  known: readonly RevokedKey[],
): readonly DueCommand[] {
  if (replicated.size >= maxRevokedKeys) return [];
  const input = known.filter(({ key }) => !replicated.has(key)).slice(0, keysPerCommand);
  if (input.length === 0) return [];
  const write: DueCommand["write"] = (command) =>
    encodeSectionCommand(command, { section: revokedKeys.name, name: "add", input });
  return [{ name: `revoked keys after ${replicated.size}`, afterMs: 0, write }];
}
