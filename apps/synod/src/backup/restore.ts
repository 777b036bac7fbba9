/** `synod backup restore`: makes the data folders of a cluster, or an ordinary backup file, from a continuous backup. */
import { clusterOfTarget, openArchive, openArchives, readBackup } from "@synod/node/internal";
import { removeState, restoreState, writeNewCluster } from "@synod/node/internal";
import type { Archive, NewClusterOptions, Restored, Target } from "@synod/node/internal";
import { StorageError } from "@synod/storage/internal";
import * as Console from "effect/Console";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { statSync } from "node:fs";
import { join } from "node:path";
import { json, wholeNumber } from "@synod/cli/command-line";
import { ProgramError, readInput } from "@synod/cli/failure";
import { print, shellWord } from "@synod/cli/output";
import { pathFlag } from "@synod/cli/path-flag";
import { showing } from "../recover/command.ts";
import { markBegun } from "../recover/mark-begun.ts";
import { warnOfOtherOwners } from "../recover/other-owner.ts";
import { showKept, showNext, showPlan } from "../recover/report.ts";
import { targetFlags, targetOf } from "../recover/target-flags.ts";
import { writeBackup } from "../connection/write-backup.ts";
import { timeFlag } from "../time-flag.ts";
import { configOf, laterFolders, source, showPoint, working } from "./reading.ts";

const flags = {
  time: timeFlag("time").pipe(Flag.withDescription("Restore the state of this time. Default: the end"), Flag.optional),
  revision: wholeNumber("revision", 1, Number.MAX_SAFE_INTEGER).pipe(
    Flag.withDescription("Restore the state of this revision"),
    Flag.optional,
  ),
  output: pathFlag("output", "file").pipe(
    Flag.withMetavar("FILE"),
    Flag.withDescription("Write a file for synod init --snapshot, in place of data folders"),
    Flag.optional,
  ),
  isDryRun: Flag.Boolean("dry-run").pipe(
    Flag.withDescription("Say what would be restored and what would be lost, and write nothing"),
    Flag.withDefault(false),
  ),
  source,
  json,
  ...targetFlags,
};

export const restoreCommand = Command.make(
  "restore",
  flags,
  Effect.fnUntraced(function* (given) {
    const goal = { atMs: Option.getOrUndefined(given.time), revision: Option.getOrUndefined(given.revision) };
    const output = Option.getOrUndefined(given.output);
    if (goal.atMs !== undefined && goal.revision !== undefined)
      return yield* new ProgramError({ message: "expected --time or --revision, got both" });
    if (output !== undefined) yield* requireReplaceable(output);
    const tell = (lines: readonly string[]) => (given.json ? Effect.void : print(lines.join("\n")));
    const named = output === undefined ? yield* showing(() => targetOf(given)) : undefined;
    const cluster = named && (yield* showing(() => clusterOfTarget(named)));
    const { backup, ...code } = yield* configOf(given.settings, given.config[0] ?? firstConfigIn(given.dir, named));
    if (named !== undefined) yield* warnOfOtherOwners(named);
    if (named !== undefined && !given.isDryRun) yield* markBegun(named);

    const { used, target, file, unremoved, ...found } = yield* working(async (work) => {
      const archive = await openArchive(backup, Option.getOrUndefined(given.source), goal);
      const all = await openArchives(backup);
      const restored = await restoreState(archive, all, {
        ...{ ...code, ...work, goal, named, cluster, output, dropsRemoved: Option.isSome(given.dir) },
        write: given.isDryRun ? undefined : (path, parts) => writeBackup(path, parts, work.signal),
      });
      const warnings = [...doubtsAbout(archive, all, named, cluster), ...restored.warnings];
      return { source: archive.show(), ...restored, warnings };
    });
    if (target !== undefined && !given.isDryRun)
      yield* Effect.addFinalizer(() => Effect.promise(() => removeState(file)).pipe(Effect.flatMap(warn)));
    yield* warn(unremoved);
    yield* tell([...showFound(found), ...(target === undefined ? [] : showPlan(target))]);
    const made = target === undefined || given.isDryRun ? undefined : yield* writeFolders(file, target, used);
    if (given.isDryRun) yield* tell(["nothing was written, because of --dry-run"]);
    else if (target !== undefined && made !== undefined) yield* tell([...showKept(made), showNext(target)]);
    else if (output !== undefined)
      yield* tell([`wrote ${output}`, `next: npx synod init --snapshot ${shellWord(output)}`]);
    return yield* given.json ? print(JSON.stringify({ ...found, ...made })) : Effect.void;
  }, Effect.scoped),
).pipe(
  Command.withDescription(
    "Make a cluster with the end of the backup, or with the state of a time or a revision. It takes the settings of synod node",
  ),
  Command.withShortDescription("restores the backup as of its end, a time or a revision"),
  Command.withExamples([
    {
      command: "synod backup restore --backup /mnt/backup --dir D",
      description: "New data folders for the nodes of synod init",
    },
    {
      command: 'synod backup restore --backup /mnt/backup --data /var/lib/synod --time "1h ago"',
      description: "For one peer; the others then join it",
    },
  ]),
);

/** A slip must not destroy another file, such as the key of the backup. */
const requireReplaceable = Effect.fnUntraced(function* (path: string) {
  const found = yield* readInput(path, () => statSync(path, { throwIfNoEntry: false }));
  if (found?.isFile() !== true || found.size === 0) return;
  const message = `${path} exists, and is not a backup that could be replaced; name another file with --output`;
  yield* Effect.mapError(Effect.scoped(readBackup(path)), (failure) =>
    failure.cause instanceof StorageError ? failure : new ProgramError({ message }),
  );
});

/** The nodes' own configuration may name the backup and the machines. */
function firstConfigIn(dir: Option.Option<string>, target: Target | undefined): string | undefined {
  const node = target !== undefined && "nodes" in target ? target.nodes[0].node : 1;
  return Option.isSome(dir) ? join(dir.value, `node${node}`, "node.yaml") : undefined;
}

/** Signs that the operator has named the wrong backup, or too little. */
function doubtsAbout(
  archive: Archive,
  all: readonly Archive[],
  target: Target | undefined,
  cluster = archive.cluster,
): readonly string[] {
  const doubts = [...laterFolders(archive, all)];
  if (target !== undefined && "peer" in target && (target.peer.peers ?? []).length === 0)
    doubts.push(
      "without --peers, the command may not notice old peers that still run; their later writes would be lost",
    );
  if (cluster === archive.cluster) return doubts;
  return [...doubts, `this is the backup of the cluster ${archive.cluster}, and the nodes belong to ${cluster}`];
}

function writeFolders(file: string, target: Target, used: NewClusterOptions) {
  return showing((onProgress) =>
    readBackup(file).pipe(
      Effect.flatMap((backup) => writeNewCluster(backup, target, { ...used, isRestore: true, onProgress })),
      Effect.scoped,
    ),
  );
}

function warn(warnings: readonly string[]): Effect.Effect<void> {
  return Effect.forEach(warnings, (warning) => Console.error(`warning: ${warning}`), { discard: true });
}

function showFound({
  source,
  point,
  end,
  problems,
  warnings,
}: Pick<Restored, "point" | "end" | "problems" | "warnings"> & { source: string }): readonly string[] {
  const isEnd = point.slot >= end.slot && point.revision >= end.revision;
  return [
    ...problems.map((problem) => `warning: ${problem}; the restored state does not need it`),
    ...warnings.map((warning) => `warning: ${warning}`),
    `the restored state is that of ${showPoint(point)}, from ${source}`,
    isEnd
      ? "lost: all later writes, if there were any; this is the end of the backup"
      : `left out: all later writes, up to ${showPoint(end)}; they stay in the backup`,
  ];
}
