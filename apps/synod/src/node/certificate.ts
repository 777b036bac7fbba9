/** `synod certificate`: creates certificates for more clients and nodes, and renews existing ones. */
import { maxNode } from "@synod/protocol";
import { permissions, showPlace } from "@synod/transports/network";
import * as Console from "effect/Console";
import * as Effect from "effect/Effect";
import * as Argument from "effect/cli/Argument";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { join } from "node:path";
import { wholeWord } from "@synod/cli/command-line";
import { failWith } from "@synod/cli/failure";
import { pathArgument } from "@synod/cli/path-flag";
import { folderOfCluster, shown } from "./cluster-folder.ts";

/** The code for certificates is loaded only by these commands. */
const load = Effect.promise(() => import("@synod/node/init"));

const client = Command.make(
  "client",
  {
    name: Argument.String("NAME").pipe(Argument.withDescription("The client's name: letters, digits, dots and dashes")),
    may: Flag.Literals("may", permissions).pipe(
      Flag.withDescription("The permission of the client; each one includes those before it"),
    ),
    dir: folderOfCluster,
  },
  Effect.fnUntraced(function* ({ name, may, dir }) {
    const { addClient } = yield* load;
    const folder = shown(yield* addClient(dir, name, may));
    yield* Console.log(`wrote ${folder}: the configuration and the certificate of ${name}, which may ${may}`);
  }, failWith),
).pipe(Command.withDescription("Make a client's configuration and certificate"));

const node = Command.make(
  "node",
  {
    node: wholeWord("NUMBER", maxNode, "the number of a node, from 1").pipe(
      Argument.withDescription("The number of the node, which no node of this cluster has ever had"),
    ),
    host: Flag.String("host").pipe(
      Flag.withMetavar("HOST"),
      Flag.withDescription("The address at which others reach the node, such as 10.0.0.4"),
    ),
    dir: folderOfCluster,
  },
  Effect.fnUntraced(function* ({ node: number, host, dir }) {
    const { addNode } = yield* load;
    const { folder, place } = yield* addNode(dir, number, host);
    yield* Console.log(`wrote ${shown(folder)}: node ${number}, at ${showPlace(place)}, which can now join
next: copy the folder to its machine, and start it there
  npx synod node --config ${shown(join(folder, "node.yaml"))}
and have the members take it in
  npx synod members add ${number} --config ${shown(join(dir, "client", "synod.yaml"))}
add ${showPlace(place)} to the endpoints of your clients, because they need at least one node that still exists`);
  }, failWith),
).pipe(Command.withDescription("Make the configuration and the certificate of a node that will join the cluster"));

const renew = Command.make(
  "renew",
  {
    folders: pathArgument("FOLDER", "directory").pipe(
      Argument.withDescription("Folders whose certificate.pem is renewed. Default: all in --dir"),
      Argument.variadic(),
    ),
    dir: folderOfCluster,
  },
  Effect.fnUntraced(function* ({ folders, dir }) {
    const { renewCertificates } = yield* load;
    for (const { file, until } of yield* renewCertificates(dir, folders)) {
      yield* Console.log(`${shown(file)}: valid until ${until}`);
    }
    yield* Console.log("next: copy each file to its machine, and replace the old one; the keys have not changed");
  }, failWith),
).pipe(Command.withDescription("Renew certificates for two more years, with the same keys"));

export const certificateCommand = Command.make("certificate").pipe(
  Command.withDescription("Make and renew certificates for clients and nodes of a cluster from synod init"),
  Command.withShortDescription("creates and renews certificates for clients and nodes"),
  Command.withSubcommands([client, node, renew]),
);
