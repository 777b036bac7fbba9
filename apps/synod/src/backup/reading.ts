/** What the commands that read a continuous backup share. */
import { BackupError, loadBackupConfig, readingVariables, type Archive, type Span } from "@synod/node/internal";
import * as Effect from "effect/Effect";
import type * as Option from "effect/Option";
import * as Flag from "effect/cli/Flag";
import { json } from "@synod/cli/command-line";
import { ProgramError } from "@synod/cli/failure";
import { openLine } from "@synod/cli/progress-line";
import { ShellError } from "@synod/client/internal/prompt";
import type { NodeFlag } from "@synod/node";
import { configFile, flagsOf, typedFlags } from "../node/flags.ts";
import { showTime } from "../time-flag.ts";

export const source = Flag.String("source").pipe(
  Flag.withMetavar("NAME"),
  Flag.withDescription("The cluster, if the target has several; the beginning of its name is enough"),
  Flag.optional,
);

export const readingFlags = { settings: flagsOf(readingVariables), config: configFile, source, json };

export function configOf(flags: Readonly<Partial<Record<NodeFlag, Option.Option<string>>>>, file: string | undefined) {
  return loadBackupConfig({ file, flags: typedFlags<string>(flags) }).pipe(
    Effect.mapError(({ message }) => new ProgramError({ message })),
  );
}

export interface Work {
  readonly onProgress: (text: string) => void;
  readonly signal: AbortSignal;
}

/** Runs work on a backup, with a line for its progress. */
export function working<Result>(work: (work: Work) => Promise<Result>): Effect.Effect<Result, ProgramError> {
  return Effect.flatMap(openLine(""), (onProgress) =>
    Effect.tryPromise({ try: (signal) => work({ onProgress, signal }), catch: (failure) => failure }),
  ).pipe(
    Effect.scoped,
    Effect.catch((failure) => {
      if (failure instanceof ShellError) return new ProgramError({ message: failure.message });
      if (!(failure instanceof BackupError)) return Effect.die(failure);
      const { message, lastGood } = failure;
      if (lastGood === undefined) return new ProgramError({ message });
      const offer = `restore it with --time ${new Date(lastGood.atMs).toISOString()}`;
      return new ProgramError({ message: `${message}; the last good point is ${showPoint(lastGood)}: ${offer}` });
    }),
  );
}

/** Warnings that the cluster has continued in other folders of the target. */
export function laterFolders(archive: Archive, all: readonly Archive[]): readonly string[] {
  return all
    .filter(({ cluster, generation }) => cluster === archive.cluster && generation > archive.generation)
    .map(
      ({ name }) => `the cluster was restored or recovered later, and its writes since then are in --source ${name}`,
    );
}

export function showPoint({ atMs, revision }: Span["to"]): string {
  return revision === 0 ? showTime(atMs) : `${showTime(atMs)} (revision ${revision})`;
}
