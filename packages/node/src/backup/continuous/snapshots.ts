/** Copies a snapshot between a node and its backup, one part at a time. */
import type { LogPoint } from "@synod/replica/internal";
import type { SnapshotFile } from "@synod/storage/internal";
import * as Option from "effect/Option";
import * as Schema from "effect/Schema";
import { setImmediate } from "node:timers/promises";
import type { Archive } from "./archive.ts";
import { BadFile } from "./backup-error.ts";
import { manifestName, partName, snapshotFolder, type SnapshotEntry } from "./names.ts";

const partBytes = 4 * 1024 * 1024;

const Manifest = Schema.Struct({
  /** The name of the state machine, and the version of its behaviour if it has one. */
  machine: Schema.String,
  version: Schema.optionalKey(Schema.String),
  parts: Schema.Int,
});
export type Manifest = typeof Manifest.Type;

interface Upload {
  readonly signal?: AbortSignal;
  /** Called before the snapshot counts as complete, which it prevents by rejecting. */
  readonly confirm?: () => Promise<void>;
}

export async function uploadSnapshot(
  archive: Archive,
  file: Pick<SnapshotFile, "info" | "read">,
  about: Omit<Manifest, "parts"> & Omit<LogPoint, "slot">,
  { signal, confirm }: Upload = {},
): Promise<void> {
  const { revision, atMs, machine, version } = about;
  const folder = snapshotFolder({ slot: file.info.slot, revision, atMs });
  const parts = Math.ceil(file.info.sizeBytes / partBytes);
  for (let index = 0; index < parts; index++) {
    const part = file.read(index * partBytes, partBytes);
    // This thread also answers health checks, and may run a user's program.
    await setImmediate(undefined, { signal });
    await archive.write(partName(folder, index), part);
  }
  // The target may have been emptied or mounted meanwhile.
  const there = new Set(await archive.filesIn(folder));
  const lost = partsOf({ folder }, { parts }).find(({ name }) => !there.has(name));
  if (lost !== undefined)
    throw new BadFile(`${archive.show(lost.name)} has disappeared while the snapshot was written`);
  await confirm?.();
  await archive.write(manifestName(folder), Buffer.from(JSON.stringify({ machine, version, parts })));
}

/** Rejects like `Archive.read`. */
export async function readManifest(archive: Archive, { folder }: SnapshotEntry): Promise<Manifest> {
  const { body } = await archive.read(manifestName(folder));
  const manifest = Schema.decodeUnknownOption(Schema.fromJsonString(Manifest))(new TextDecoder().decode(body));
  if (Option.isSome(manifest)) return manifest.value;
  throw new BadFile(`${archive.show(manifestName(folder))} is damaged: it does not describe a snapshot`);
}

export function partsOf(
  { folder }: Pick<SnapshotEntry, "folder">,
  { parts }: Pick<Manifest, "parts">,
): readonly { readonly name: string }[] {
  return Array.from({ length: parts }, (_, index) => ({ name: partName(folder, index) }));
}
