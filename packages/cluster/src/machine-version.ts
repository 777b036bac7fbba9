/**
 * The `version` of a state machine that runs in place of the store is not in the log. So the data folder records it, and
 * refuses another version that would run the logged commands again.
 */
import { ConfigurationError } from "@synod/calls/internal";
import { readIfThere, writeWholeFile, type StorageError } from "@synod/storage/internal";
import * as Effect from "effect/Effect";
import { join } from "node:path";
import { attempt } from "./folder.ts";

export const versionFile = "machine-version";

const fileOf = (folder: string): string => join(folder, versionFile);
const textOf = (version: string | undefined): string => (version === undefined ? "no version" : `version ${version}`);

export const recordVersion = Effect.fnUntraced(function* (
  folder: string,
  version: string | undefined,
): Effect.fn.Return<void, StorageError | ConfigurationError> {
  if (yield* requireVersion(folder, version)) return;
  yield* attempt(folder, () => writeWholeFile(fileOf(folder), `${textOf(version)}\n`));
});

/** Returns whether the folder has the record. A folder without it accepts any version. */
export const requireVersion = Effect.fnUntraced(function* (
  folder: string,
  version: string | undefined,
): Effect.fn.Return<boolean, StorageError | ConfigurationError> {
  const found = (yield* attempt(folder, () => readIfThere(fileOf(folder))))?.trim() ?? "";
  if (found === "" || found === textOf(version).trim()) return found !== "";
  const remedy = `start with ${found} again; then call close() on a cluster in one process, or restore a backup into new nodes`;
  const message = `machine: the log in ${folder} has commands for a machine with ${found}, which would run again with ${textOf(version)}; ${remedy}`;
  return yield* new ConfigurationError({ message });
});

/** The snapshots contain all commands, so any version may continue. */
export function releaseVersion(folder: string): Effect.Effect<void, StorageError> {
  return attempt(folder, () => writeWholeFile(fileOf(folder), ""));
}
