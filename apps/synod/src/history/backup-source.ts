/** The keys of a prefix as of a time or a revision, from a continuous backup. */
import { ProgramError } from "@synod/cli/failure";
import { pagesOf } from "@synod/client/internal";
import { BackupError, openArchive, openArchives, readingVariables, replay } from "@synod/node/internal";
import type { KeyRange, KeyRecord } from "@synod/store";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import * as Flag from "effect/cli/Flag";
import { configOf, laterFolders, showPoint, source, working } from "../backup/reading.ts";
import { flagsOf } from "../node/flags.ts";
import type { Records } from "./restore-plan.ts";
import type { Point } from "./restore-source.ts";

export const backupFlags = {
  from: Flag.String("from").pipe(
    Flag.withMetavar("TARGET"),
    Flag.withDescription("Read the continuous backup in this folder or s3://BUCKET/PREFIX, in place of the history"),
    Flag.optional,
  ),
  source,
  settings: flagsOf(readingVariables.filter(({ name }) => name !== "backup")),
};

export interface AskedBackup {
  readonly from: Option.Option<string>;
  readonly source: Option.Option<string>;
  readonly settings: Parameters<typeof configOf>[0];
}

/** The flags that name the backup; undefined without `--from`. */
export function originOf({ from, source: name }: AskedBackup): string | undefined {
  if (Option.isNone(from)) return undefined;
  return `--from ${from.value}${Option.isSome(name) ? ` --source ${name.value}` : ""}`;
}

/** Undefined without `--from`. @param cluster the name of the running cluster */
export const fromBackup = Effect.fnUntraced(function* (
  { from, source: name, settings }: AskedBackup,
  range: KeyRange,
  goal: Point,
  cluster: string,
): Effect.fn.Return<Records | undefined, ProgramError> {
  if (Option.isNone(from)) {
    const [given] = Object.entries({ ...settings, source: name }).filter(([, flag]) => Option.isSome(flag));
    if (given !== undefined) return yield* new ProgramError({ message: `--${given[0]} needs --from` });
    return undefined;
  }
  const { backup, ...code } = yield* configOf({ ...settings, backup: from }, undefined);
  const { store, point, about, problems, warnings } = yield* working(async (work) => {
    const archive = await openArchive(backup, Option.getOrUndefined(name), goal);
    // The restore would delete all keys of the prefix that the other cluster lacks.
    if (!Option.getOrUndefined(name) && archive.cluster !== cluster) {
      throw new BackupError(
        `${backup.target} has the backup of another cluster than ${cluster}; to use it anyway, add --source ${archive.name}`,
      );
    }
    const replayed = await replay(archive, { ...code, ...work, goal });
    return { ...replayed, warnings: [...laterFolders(archive, await openArchives(backup)), ...replayed.warnings] };
  });
  if (store?.revisions === undefined) {
    return yield* new ProgramError({ message: `${backup.target} has no store with revisions at that point` });
  }
  // A backup that has stopped may end long before the time that was asked for.
  for (const notice of [
    ...problems,
    ...warnings,
    `read the backup of cluster ${about.cluster} up to ${showPoint(point)}`,
  ]) {
    process.stderr.write(`${notice}\n`);
  }
  const pages = pagesOf(store, range);
  async function* records(): AsyncGenerator<KeyRecord> {
    for await (const page of pages) yield* page.records;
  }
  return { revision: point.revision, records: records() };
});
