/** `synod init`: creates the folders of a cluster whose nodes run on separate machines. */
import type { NewCluster } from "@synod/node/init";
import { maxAcceptors } from "@synod/protocol/internal";
import { showPlace } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { join } from "node:path";
import { json, quorums, wholeNumber } from "@synod/cli/command-line";
import { failWith, ProgramError } from "@synod/cli/failure";
import { print, shellWord } from "@synod/cli/output";
import { namedFlag } from "@synod/cli/path-flag";
import { folderOfCluster, shown } from "./cluster-folder.ts";

/** The code for certificates is loaded only by this command. */
const load = Effect.promise(() => import("@synod/node/init"));

const hosts = Flag.String("host").pipe(
  Flag.withMetavar("NODE=HOST"),
  Flag.filterMap(
    (text) => {
      const [, node, host] = /^\s*(\d{1,9})\s*=\s*(\S+)\s*$/.exec(text) ?? [];
      return host === undefined ? Option.none() : Option.some([Number(node), host] as const);
    },
    () => "NODE=HOST, such as 1=10.0.0.1 or 1=db1.example.com:4400",
  ),
  Flag.withDescription("The address of a node; repeat this flag for each node. Default: all nodes on this machine"),
  Flag.atLeast(0),
);

const text = (name: string, metavar: string, description: string) =>
  namedFlag(name, metavar).pipe(Flag.withDescription(description), Flag.optional);

export const initCommand = Command.make(
  "init",
  {
    nodes: wholeNumber("nodes", 1, maxAcceptors).pipe(
      Flag.withDescription(
        `How many nodes, 1 to ${maxAcceptors}. Default: enough to survive one failure, which is 3 with multi`,
      ),
      Flag.optional,
    ),
    dir: folderOfCluster,
    hosts,
    from: text("from", "FOLDER", "The data folder of a synod up cluster, whose nodes become nodes of the new cluster"),
    snapshot: text("snapshot", "FILE", "A backup from synod snapshot, with whose state the new cluster begins"),
    protocol: text("protocol", "NAME", "The protocol. Default: multi"),
    quorums,
    machines: text(
      "machines",
      "FILE,...",
      "Modules that export machines from defineMachine, which run beside the store",
    ),
    module: text("machine-module", "FILE", "The module with a state machine that runs in place of the store"),
    factory: text("machine-factory", "NAME", "The exported function of that module that creates the state machine"),
    json,
  },
  Effect.fnUntraced(
    function* ({ hosts: places, module, factory, json: asJson, dir: folder, ...asked }) {
      if (Option.isSome(module) !== Option.isSome(factory)) {
        return yield* new ProgramError({ message: "expected --machine-module and --machine-factory, or neither" });
      }
      const [repeated] = places.find(([node], at) => places.findIndex(([other]) => other === node) < at) ?? [];
      if (repeated !== undefined) {
        return yield* new ProgramError({
          message: `--host: node ${repeated} is given twice; give each node its own number`,
        });
      }
      const { initCluster } = yield* load;
      const made = yield* initCluster({
        dir: folder,
        hosts: new Map(places),
        nodes: Option.getOrUndefined(asked.nodes),
        from: Option.getOrUndefined(asked.from),
        snapshot: Option.getOrUndefined(asked.snapshot),
        protocol: Option.getOrUndefined(asked.protocol),
        quorums: Option.getOrUndefined(asked.quorums),
        machines: Option.getOrUndefined(asked.machines)
          ?.split(",")
          .map((file) => file.trim())
          .filter((file) => file !== ""),
        machine: Option.getOrUndefined(Option.all({ module, factory })),
      });
      yield* print(asJson ? JSON.stringify(made) : showCluster(made, Option.getOrUndefined(asked.from)));
    },
    Effect.scoped,
    failWith,
  ),
).pipe(
  Command.withDescription(
    "Make the configuration, certificates and data folders of a cluster whose nodes are separate processes",
  ),
  Command.withShortDescription("creates the folders of a cluster whose nodes run as separate processes"),
  Command.withExamples([
    { command: "synod init --nodes 3 --dir D", description: "Three nodes on this machine: D/node1 to D/node3" },
    { command: "synod init --host 1=10.0.0.1 --host 2=10.0.0.2 --host 3=10.0.0.3", description: "Three on others" },
    {
      command: "synod init --from synod-data",
      description: "Turns a synod up cluster into separate nodes, with all its data",
    },
    { command: "synod init --snapshot FILE", description: "A new cluster that begins with a backup" },
  ]),
);

function showCluster({ nodes, client, authority }: NewCluster, from: string | undefined): string {
  const width = Math.max(
    ...[client, authority, ...nodes.map(({ folder }) => folder)].map((each) => shown(each).length),
  );
  const line = (folder: string, what: string): string => `  ${shown(folder).padEnd(width)}  ${what}`;
  const isSpread = nodes.some(({ place }) => place.host !== "127.0.0.1");
  return [
    "wrote",
    ...nodes.map(({ node, place, folder, isWitness }) =>
      line(folder, `node ${node}, ${isWitness ? "the witness, " : ""}at ${showPlace(place)}`),
    ),
    line(client, "a client that may do everything"),
    line(
      authority,
      "the key that signs certificates: keep it away from the machines of nodes and clients, and make a copy",
    ),
    ...(from === undefined
      ? []
      : [`the cluster of ${from} continues in these folders; synod up can no longer start it from ${from}`]),
    isSpread ? "next: copy the folder of each node to its machine, and start it there" : "next: start each node",
    ...nodes.map(({ folder }) => `  npx synod node --config ${shellWord(shown(join(folder, "node.yaml")))}`),
    "and use the cluster",
    `  npx synod put greeting hello --config ${shellWord(shown(join(client, "synod.yaml")))}`,
  ].join("\n");
}
