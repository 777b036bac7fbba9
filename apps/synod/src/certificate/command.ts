/** `synod certificate`: creates certificates for more clients and nodes, and renews and revokes existing ones. */
import { maxNode } from "@synod/protocol/internal";
import { permissions, showPlace } from "@synod/transports/internal/network";
import * as Console from "effect/Console";
import * as Effect from "effect/Effect";
import * as Argument from "effect/cli/Argument";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { join } from "node:path";
import { wholeWord } from "@synod/cli/command-line";
import { failWith, ProgramError } from "@synod/cli/failure";
import { shellWord } from "@synod/cli/output";
import { pathArgument } from "@synod/cli/path-flag";
import { folderOfCluster, shown } from "../node/cluster-folder.ts";
import { lockAuthority } from "./authority-lock.ts";
import { listCommand } from "./list.ts";
import { revokeCommand } from "./revoke.ts";
import { rotateCommand } from "./rotate.ts";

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
  Effect.fnUntraced(
    function* ({ node: number, host, dir }) {
      const { addNode } = yield* load;
      yield* lockAuthority(dir);
      const { folder, place } = yield* addNode(dir, number, host);
      yield* Console.log(`wrote ${shown(folder)}: node ${number}, at ${showPlace(place)}, which can now join
next: copy the folder to its machine, and start it there
  npx synod node --config ${shellWord(shown(join(folder, "node.yaml")))}
and have the members take it in
  npx synod members add ${number} --config ${shellWord(shown(join(dir, "client", "synod.yaml")))}
add ${showPlace(place)} to the endpoints of your clients, because they need at least one node that still exists`);
    },
    Effect.scoped,
    failWith,
  ),
).pipe(Command.withDescription("Make the configuration and the certificate of a node that will join the cluster"));

const renew = Command.make(
  "renew",
  {
    folders: pathArgument("FOLDER", "directory").pipe(
      Argument.withDescription("Folders whose certificate.pem is renewed. Default: all in --dir"),
      Argument.variadic(),
    ),
    newKey: Flag.Boolean("new-key").pipe(
      Flag.withDescription("Also replace key.pem, for example because it has leaked"),
      Flag.withDefault(false),
    ),
    dir: folderOfCluster,
  },
  Effect.fnUntraced(
    function* ({ folders, newKey, dir }) {
      if (newKey && folders.length === 0)
        return yield* new ProgramError({ message: "--new-key: name the folders whose keys are to be replaced" });
      const { renewCertificates } = yield* load;
      yield* lockAuthority(dir);
      const renewed = yield* renewCertificates(dir, folders, { newKey });
      for (const { file, until, isRevoked, authorityFile } of renewed) {
        if (authorityFile !== undefined)
          yield* Console.log(`${shown(authorityFile)}: has the present authorities now, so copy it too`);
        yield* Console.log(
          `${shown(file)}: ${isRevoked ? "not renewed, because its key is revoked" : `valid until ${until}`}`,
        );
      }
      yield* Console.log(
        newKey
          ? "next: copy each certificate.pem and key.pem to its machine, and replace the old ones"
          : "next: copy each file to its machine, and replace the old one; the keys have not changed",
      );
      const formers = renewed.flatMap(({ former, earlier = [] }) => earlier.concat(former ?? [])).map(shown);
      if (formers.length > 0)
        yield* Console.log(
          `an old key works until you revoke it\n  npx synod certificate revoke ${formers.map(shellWord).join(" ")} --dir ${shellWord(dir)}`,
        );
    },
    Effect.scoped,
    failWith,
  ),
).pipe(Command.withDescription("Renew certificates for two more years, by default with the same keys"));

export const certificateCommand = Command.make("certificate").pipe(
  Command.withDescription("Make, renew and revoke certificates of clients and nodes"),
  Command.withShortDescription("creates, renews and revokes certificates"),
  Command.withSubcommands([client, node, renew, revokeCommand, rotateCommand, listCommand]),
);
