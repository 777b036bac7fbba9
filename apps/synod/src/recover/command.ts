/** `synod recover`: makes a working cluster from the folders of survivors. */
import { planRecovery, writeNewCluster } from "@synod/node/internal";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import * as Scope from "effect/Scope";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { json } from "@synod/cli/command-line";
import { ProgramError } from "@synod/cli/failure";
import { print } from "@synod/cli/output";
import { pathFlag } from "@synod/cli/path-flag";
import { openLine } from "@synod/cli/progress-line";
import { markBegun } from "./mark-begun.ts";
import { warnOfOtherOwners } from "./other-owner.ts";
import { showFindings, showKept, showNext, showPlan } from "./report.ts";
import { targetFlags, targetOf } from "./target-flags.ts";

const from = pathFlag("from", "directory").pipe(
  Flag.withMetavar("FOLDER"),
  Flag.withDescription("The data folder of a survivor; repeat this flag for each. Default: the members' own folders"),
  Flag.atLeast(0),
);

const isDryRun = Flag.Boolean("dry-run").pipe(
  Flag.withDescription("Say what would be recovered and what may be lost, and write nothing"),
  Flag.withDefault(false),
);

/** Runs long work with a line for its progress. */
export function showing<Result, Failure extends { readonly message: string }>(
  work: (onProgress: (text: string) => void) => Effect.Effect<Result, Failure>,
): Effect.Effect<Result, ProgramError> {
  return Effect.flatMap(openLine(""), work).pipe(
    Effect.scoped,
    Effect.mapError((failure) => {
      const advice = "reason" in failure && failure.reason === "in-use" ? "; stop that node first" : "";
      return new ProgramError({ message: `${failure.message}${advice}` });
    }),
  );
}

export const recoverCommand = Command.make(
  "recover",
  { from, isDryRun, json, ...targetFlags },
  Effect.fnUntraced(function* (flags) {
    const tell = (lines: readonly string[]) => (flags.json ? Effect.void : print(lines.join("\n")));
    const named = yield* showing(() => targetOf(flags));
    yield* warnOfOtherOwners(named);
    // Without --from, the folders have the data already.
    if (flags.from.length > 0 && !flags.isDryRun) yield* markBegun(named);
    const scope = yield* Effect.scope;
    const options = { from: flags.from, dropsRemoved: Option.isSome(flags.dir), isDryRun: flags.isDryRun };
    const { findings, backup, target, former, latestGeneration } = yield* showing((onProgress) =>
      Scope.provide(planRecovery(named, { ...options, onProgress }), scope),
    );
    yield* tell([...showFindings(findings), ...showPlan(target)]);
    const made = flags.isDryRun
      ? undefined
      : yield* showing((onProgress) => writeNewCluster(backup, target, { former, latestGeneration, onProgress }));
    yield* tell(made ? [...showKept(made), showNext(target)] : ["nothing was written, because of --dry-run"]);
    if (flags.json) yield* print(JSON.stringify({ ...findings, ...made }));
  }, Effect.scoped),
).pipe(
  Command.withDescription(
    "Make a working cluster from the data of one or more survivors, when most nodes are lost for good. It takes the settings of synod node",
  ),
  Command.withShortDescription("makes a working cluster from the data of a survivor"),
  Command.withExamples([
    { command: "synod recover --data /var/lib/synod", description: "On a stopped peer; the others then join it" },
    {
      command: "synod recover --dir D --from survivor/data",
      description: "New data folders for the nodes of synod init",
    },
  ]),
);
