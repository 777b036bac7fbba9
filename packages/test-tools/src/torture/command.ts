/** The flags of `synod torture`, and their checks. */
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { json, wholeNumber } from "@synod/cli/command-line";
import { failWith } from "@synod/cli/failure";
import { faultNames, type FaultName } from "./faults/names.ts";

function readFaults(text: string): Option.Option<readonly FaultName[]> {
  const names = text.split(",").map((name) => faultNames.find((each) => each === name.trim()));
  return names.every((name) => name !== undefined) ? Option.some(names) : Option.none();
}

function readMinutes(text: string): Option.Option<number> {
  const minutes = Number(text.trim() || NaN);
  return minutes > 0 && minutes <= 100_000 ? Option.some(minutes) : Option.none();
}

export const tortureCommand = Command.make(
  "torture",
  {
    minutes: Flag.String("minutes").pipe(
      Flag.withMetavar("NUMBER"),
      Flag.filterMap(readMinutes, () => "a number of minutes, such as 20 or 0.5"),
      Flag.withDescription("How long the test takes. Default: 5"),
      Flag.withDefault(5),
    ),
    seed: wholeNumber("seed", 0, Number.MAX_SAFE_INTEGER).pipe(
      Flag.withDescription("The seed of the random faults. Default: a new one for each run"),
      Flag.optional,
    ),
    nodes: wholeNumber("nodes", 3, 9).pipe(Flag.withDescription("How many nodes. Default: 3"), Flag.withDefault(3)),
    etcd: Flag.Boolean("etcd").pipe(
      Flag.withDescription(
        "Also use the cluster through etcd's protocol, and compare all answers with a model of the store",
      ),
      Flag.withDefault(false),
    ),
    peers: Flag.Boolean("peers").pipe(
      Flag.withDescription(
        "Start the nodes with --peers. They must then replace lost and damaged folders by themselves",
      ),
      Flag.withDefault(false),
    ),
    tables: wholeNumber("tables", 1, 100_000).pipe(
      Flag.withMetavar("MIB"),
      Flag.withDescription("Also transfer money in tables, beside this many MiB of other rows"),
      Flag.optional,
    ),
    faults: Flag.String("faults").pipe(
      Flag.withMetavar("NAME,..."),
      Flag.filterMap(readFaults, () => `some of ${faultNames.join(", ")}`),
      Flag.withDescription(`Only these of ${faultNames.join(", ")}`),
      Flag.withDefault(faultNames),
    ),
    data: Flag.String("data").pipe(
      Flag.withMetavar("FOLDER"),
      Flag.withDescription(
        "The folder for the history, the nodes and their logs. Default: a temporary folder, which is deleted if no rule was broken",
      ),
      Flag.optional,
    ),
    loopback: Flag.Boolean("loopback").pipe(
      Flag.withDescription(
        "Run the nodes on loopback addresses instead of in network namespaces, with fewer kinds of faults",
      ),
      Flag.withDefault(false),
    ),
    json,
  },
  Effect.fnUntraced(
    function* ({ seed, tables, data, loopback, ...settings }) {
      // The code for the test is loaded only by this command.
      const { canIsolate, isIsolated, runIsolated } = yield* Effect.promise(() => import("./network/isolation.ts"));
      if (!loopback && !isIsolated && canIsolate()) return yield* runIsolated;
      const { torture } = yield* Effect.promise(() => import("./torture.ts"));
      yield* torture({
        ...settings,
        seed: Option.getOrElse(seed, () => Date.now() % 1_000_000),
        ballastBytes: Option.getOrElse(tables, () => 0) * 2 ** 20,
        data: Option.getOrUndefined(data),
      });
    },
    Effect.scoped,
    failWith,
  ),
).pipe(
  Command.withDescription("Inject faults into a cluster of real processes while clients use it, and check all answers"),
  Command.withShortDescription("injects faults into a real cluster, and checks the answers"),
  Command.withExamples([{ command: "synod torture --minutes 20", description: "A new cluster on this machine" }]),
);
