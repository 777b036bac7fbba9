/**
 * The copy of the revoked keys in the replicated state, through which they get into backups. Nodes enforce their own lists, which
 * need no majority, and the leader's replica proposes what this copy lacks.
 */
import type { DueCommand } from "@synod/replica/internal";
import { defineRecord, encodeRecordCommand } from "./definition.ts";

export interface RevokedKey {
  /** The SHA-256 of the public key, in hexadecimal. */
  readonly key: string;
  /** Its holder, such as "node 2" or "client billing". */
  readonly name: string;
  /** When it was revoked, in milliseconds since 1970. */
  readonly atMs: number;
}

export const maxRevokedKeys = 10_000;
const keysPerCommand = 500;

export const revokedKeys = defineRecord({
  name: "synod/revoked-keys",
  initial: () => ({ byKey: new Map<string, RevokedKey>() }),
  commands: {
    add({ byKey }, keys: readonly RevokedKey[]): void {
      for (const each of readRevokedKeys(keys)) {
        if (byKey.size < maxRevokedKeys && !byKey.has(each.key)) byKey.set(each.key, each);
      }
    },
  },
  queries: {},
});

/** The command that adds the keys which a node knows and the state lacks. */
export function dueKeys(
  recorded: ReadonlyMap<string, RevokedKey>,
  known: readonly RevokedKey[],
): readonly DueCommand[] {
  if (recorded.size >= maxRevokedKeys) return [];
  const input = known.filter(({ key }) => !recorded.has(key)).slice(0, keysPerCommand);
  if (input.length === 0) return [];
  const write: DueCommand["write"] = (command) =>
    encodeRecordCommand(command, { record: revokedKeys.name, name: "add", input });
  return [{ name: `revoked keys after ${recorded.size}`, afterMs: 0, write }];
}

/** The valid entries of a list that comes from outside. */
export function readRevokedKeys(said: unknown): readonly RevokedKey[] {
  return (Array.isArray(said) ? said : []).flatMap((each: unknown) => {
    const { key, name, atMs } = Object(each);
    const isKey = typeof key === "string" && /^[0-9a-f]{64}$/.test(key);
    const isName = typeof name === "string" && /^[ -~]{1,100}$/.test(name);
    return isKey && isName && Number.isInteger(atMs) && atMs >= 0 && atMs <= 8.64e15 ? [{ key, name, atMs }] : [];
  });
}
