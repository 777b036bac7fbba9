/** `synod doctor` tries to commit, asks all nodes for their status, and prints the problems that follow. */
import { visible } from "@synod/calls/internal";
import { json } from "@synod/cli/command-line";
import { failWith, ProgramError, Refused } from "@synod/cli/failure";
import { print } from "@synod/cli/output";
import { showJson } from "@synod/client/internal/prompt";
import { certificateFaultOf } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { connectWith, place, refuse, settingsOf, type Place } from "../connection/reach.ts";
import { diagnose, type Diagnosis } from "./diagnose.ts";
import { examine } from "./examine.ts";
import { named, problemKinds, type Problem } from "./findings.ts";

function show({ members, problems }: Diagnosis): string {
  const count = problems.length === 0 ? "no problems" : `${problems.length} problem${problems.length === 1 ? "" : "s"}`;
  return [
    ...problems.flatMap(({ kind, severity, problem, remedy }) => [`${severity} (${kind}): ${problem}`, `  ${remedy}`]),
    `${count} in the cluster of ${named(members)}`,
  ]
    .map(visible)
    .join("\n");
}

interface Asked extends Place {
  readonly ignore: readonly Problem["kind"][];
  readonly json: boolean;
}

const checkCluster = Effect.fnUntraced(function* ({ ignore, json: asJson, ...flags }: Asked) {
  const settings = yield* settingsOf(flags);
  const cluster = yield* Effect.mapError(connectWith(settings), ({ message, cause }) => {
    // The nodes run, and have said what is wrong with the certificate.
    if (certificateFaultOf(cause) !== undefined) return new ProgramError({ message });
    const remedy = "check these addresses, and start the nodes; if all are lost, follow docs/drills.md";
    return new ProgramError({ message: `${message}; ${remedy}` });
  });
  const all = diagnose(yield* Effect.promise(() => examine(cluster, settings)));
  const data = { ...all, problems: all.problems.filter(({ kind }) => !ignore.includes(kind)) };
  yield* print(asJson ? showJson({ answer: { text: "", data } }) : show(data));
  if (data.problems.length > 0) return yield* new Refused();
});

export const doctorCommand = Command.make(
  "doctor",
  {
    ignore: Flag.Literals("ignore", problemKinds).pipe(
      Flag.withMetavar("KIND"),
      Flag.withDescription("Leave out problems of this kind. May be given several times"),
      Flag.atLeast(0),
    ),
    json,
    ...place,
  },
  Effect.fnUntraced(
    function* (asked: Asked) {
      yield* checkCluster(asked).pipe(
        Effect.catchTag("ProgramError", ({ message }) => refuse({ refusal: message }, asked.json)),
      );
    },
    Effect.scoped,
    failWith,
  ),
).pipe(
  Command.withDescription(
    "Check whether a running cluster can commit, and print each problem with its remedy. One node that answers is enough. The exit code is 1 if there is a problem",
  ),
  Command.withShortDescription("checks a running cluster, and prints each problem with its remedy"),
);
