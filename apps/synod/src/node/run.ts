/** `synod node`: runs one node of a cluster until it is stopped. */
import { formatNotice, loadNodeConfig, logFormats, Node, nodeVariables } from "@synod/node/internal";
import type { LogFormat, NodeFlag, Notice } from "@synod/node/internal";
import { hasPeers, loadEtcdServer, loadPeerConfig, setAwaitsEtcd } from "@synod/node/internal";
import { showPlace } from "@synod/transports/internal/network";
import * as Deferred from "effect/Deferred";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { failNode, ProgramError } from "@synod/cli/failure";
import { configFile, flagsOf, typedFlags } from "./flags.ts";
import { startPeer } from "./run-peer.ts";
import { freeMemoryAfterStart } from "./start-memory.ts";

const log = Flag.Literals("log", logFormats).pipe(
  Flag.withDescription("The format of the log on stderr: text (the default) or json"),
  Flag.withDefault("text"),
);

const run = Effect.fnUntraced(function* (
  file: string | undefined,
  flags: Partial<Record<NodeFlag, string>>,
  format: LogFormat,
) {
  if (hasPeers({ file, flags })) {
    const { ended } = yield* startPeer(yield* loadPeerConfig({ file, flags }), format);
    return yield* ended;
  }
  const config = yield* loadNodeConfig({ file, flags });
  const { node, listen, data } = config;
  const over = yield* Deferred.make<void, ProgramError>();
  const tell = (message: string, event: Notice["event"]): void =>
    void process.stderr.write(`${formatNotice({ node, event, message }, format)}\n`);
  let isStarted = false;
  // This finalizer runs last, so that the node is completely stopped when the message appears.
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => {
      if (isStarted) tell(`node ${node} has stopped`, "ended");
    }),
  );
  const started = yield* Node.scoped(config, {
    onNotice: tell,
    onRemoved: () => Deferred.doneUnsafe(over, Effect.void),
    // The supervisor of the process, such as systemd, can start the node again.
    onGivenUp: (message) => Deferred.doneUnsafe(over, new ProgramError({ message })),
  });
  isStarted = true;
  freeMemoryAfterStart();
  const { etcd } = config;
  if (etcd !== undefined) {
    setAwaitsEtcd(started, true);
    const { serveNode } = yield* Effect.promise(loadEtcdServer);
    const serving = serveNode(started, { addresses: [{ ...etcd, flag: "--etcd" }] }, tell);
    yield* Effect.forkScoped(
      Effect.catch(serving, ({ message }) => Deferred.fail(over, new ProgramError({ message }))),
    );
  }
  tell(`node ${node} runs at ${showPlace(listen)}, with its data in ${data}`, "started");
  yield* Deferred.await(over);
});

export const nodeCommand = Command.make(
  "node",
  { config: configFile, log, ...flagsOf(nodeVariables) },
  Effect.fnUntraced(
    function* ({ config, log: format, ...flags }) {
      yield* run(Option.getOrUndefined(config), typedFlags(flags), format);
    },
    Effect.scoped,
    failNode,
  ),
).pipe(
  Command.withDescription("Run one node of a cluster until SIGINT or SIGTERM stops it"),
  Command.withShortDescription("runs one node of a cluster"),
  Command.withExamples([
    {
      command: "synod node --peers a.example,b.example,c.example --secret-file secret --data /var/lib/synod",
      description: "The same command on each of three machines forms a cluster",
    },
    { command: "synod node --config D/node1/node.yaml", description: "Runs a node from synod init" },
  ]),
);
