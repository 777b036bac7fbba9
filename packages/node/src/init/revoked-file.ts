/**
 * The revoked keys in the folder of the authority. With them, a renewal needs no running cluster, and the keys can be revoked again
 * in a cluster that was restored to an earlier time.
 */
import { ConfigurationError } from "@synod/calls/internal";
import { readRevokedKeys, type RevokedKey } from "@synod/node-state/internal";
import { isThere } from "@synod/storage/internal";
import * as Effect from "effect/Effect";
import { join } from "node:path";
import { showCause } from "../config/sources.ts";
import { readTextFile } from "../config/text-file.ts";
import { replaceFile } from "./folders.ts";

const name = "revoked.json";

/** @param dir the folder that `synod init` created */
export function readRevoked(dir: string): Effect.Effect<readonly RevokedKey[], ConfigurationError> {
  const file = join(dir, "authority", name);
  return Effect.try({
    try: () => {
      const said: unknown = isThere(file) ? JSON.parse(readTextFile(file)) : [];
      const keys = readRevokedKeys(said);
      if (!Array.isArray(said) || said.length > keys.length) throw new Error("expected a list with key, name and atMs");
      return keys;
    },
    catch: (cause) => {
      const advice = "remove it, and revoke one of the keys again, which gets the list from the nodes";
      return new ConfigurationError({ message: `${file}: cannot be read: ${showCause(cause)}; ${advice}` });
    },
  });
}

export function keepRevoked(dir: string, keys: readonly RevokedKey[]): Effect.Effect<void, ConfigurationError> {
  return replaceFile(join(dir, "authority"), name, `${JSON.stringify(keys, undefined, 2)}\n`);
}
