/**
 * The copy of the revoked keys in the replicated state, through which they get into backups. Nodes enforce their own lists, which
 * need no majority, and the leader's replica proposes what this copy lacks.
 */

export interface RevokedKey {
  /** The SHA-256 of the public key, in hexadecimal. */
  readonly key: string;
  /** Its holder, such as "node 2" or "client billing". */
  readonly name: string;
  /** When it was revoked, in milliseconds since 1970. */
  readonly atMs: number;
}

export const maxRevokedKeys = 10_000;

export const revokedKeys = {
  name: "synod/revoked-keys",
  initial: () => ({ byKey: new Map<string, RevokedKey>() }),
  commands: {
    add({ byKey }: { readonly byKey: Map<string, RevokedKey> }, keys: readonly RevokedKey[]): void {
      for (const each of readRevokedKeys(keys)) {
        if (byKey.size < maxRevokedKeys && !byKey.has(each.key)) byKey.set(each.key, each);
      }
    },
  },
  queries: {},
};

/** The valid entries of a list that comes from outside. */
export function readRevokedKeys(said: unknown): readonly RevokedKey[] {
  return (Array.isArray(said) ? said : []).flatMap((each: unknown) => {
    const { key, name, atMs } = Object(each);
    const isKey = typeof key === "string" && /^[0-9a-f]{64}$/.test(key);
    const isName = typeof name === "string" && /^[ -~]{1,100}$/.test(name);
    return isKey && isName && Number.isInteger(atMs) && atMs >= 0 && atMs <= 8.64e15 ? [{ key, name, atMs }] : [];
  });
}
