/** The file in a node's data folder with the keys that it refuses. */
import { readRevokedKeys, type RevokedKey } from "@synod/node-state/internal";
import { readIfThere, writeWholeFile } from "@synod/storage/internal";
import { join } from "node:path";

export const revokedFile = "revoked.json";

/** @throws SyntaxError if the file is damaged; StorageError */
export function readRevokedFile(folder: string): readonly RevokedKey[] {
  return readRevokedKeys(JSON.parse(readIfThere(join(folder, revokedFile)) ?? "[]"));
}

/** @throws StorageError */
export function writeRevokedFile(folder: string, keys: readonly RevokedKey[]): void {
  writeWholeFile(join(folder, revokedFile), `${JSON.stringify(keys)}\n`);
}
