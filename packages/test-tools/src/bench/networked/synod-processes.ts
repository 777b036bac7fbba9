/** Starts three durable Synod nodes with TLS, as `synod init` and `synod node` do. */
import { connect } from "@synod/client";
import { loadClientConfig } from "@synod/node";
import { initCluster } from "@synod/node/init";
import { freePorts } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { join } from "node:path";
import { attempt, ProgramError } from "@synod/cli/failure";
import { synodCommand } from "../../synod-command.ts";
import type { Contender } from "./contender.ts";
import { startServer, type Members } from "./processes.ts";

/** How long to wait for the start of the nodes, in milliseconds. On a small machine, the processes delay each other. */
const startMs = 60_000;

/** Starts nodes that also serve clients of etcd. Their folders and the folder of a client are in the folder `synod`. */
export const startNodes = Effect.fnUntraced(function* (
  folder: string,
): Effect.fn.Return<Members & { readonly client: string }, ProgramError, Scope.Scope> {
  const ports = yield* attempt(() => freePorts(6));
  const hosts = new Map([1, 2, 3].map((number) => [number, `127.0.0.1:${ports[number - 1]}`]));
  const made = yield* Effect.scoped(initCluster({ dir: join(folder, "synod"), hosts })).pipe(
    Effect.mapError(({ message }) => new ProgramError({ message })),
  );
  const places = ports.slice(hosts.size).map((port) => `127.0.0.1:${port}`);
  const [program = "", ...words] = synodCommand("node");
  const servers = yield* Effect.forEach(made.nodes, (node, index) =>
    startServer(program, [
      ...words,
      ...["--config", join(node.folder, "node.yaml"), "--etcd", places[index] ?? ""],
      // The port for health and metrics is not used here.
      ...["--observe", "127.0.0.1:0"],
    ]),
  );
  return { servers, endpoints: places.map((place) => `https://${place}`), client: made.client };
});

export const startSynod = Effect.fnUntraced(function* (
  folder: string,
): Effect.fn.Return<Contender, ProgramError, Scope.Scope> {
  const { servers, client: clientFolder } = yield* startNodes(folder);
  const settings = yield* loadClientConfig({ file: join(clientFolder, "synod.yaml"), environment: {} }).pipe(
    Effect.mapError(({ message }) => new ProgramError({ message })),
  );
  const cluster = yield* Effect.acquireRelease(
    attempt(() => connect({ ...settings, deadlineMs: startMs })),
    (opened) => Effect.promise(() => opened.close()),
  );
  const client = cluster.client();
  yield* attempt(() => client.put("ready", "", { deadlineMs: startMs }));
  const patient = { deadlineMs: startMs };
  return {
    name: "synod",
    servers,
    put: (key, value) => client.put(key, value, patient),
    read: (key) => client.get(key, patient),
    leader: async () => servers[(await cluster.status()).leader - 1],
    isBack: async (server) => {
      const { roles } = await cluster.status();
      return roles.filter(({ node }) => servers[node - 1] === server).every(({ running }) => running);
    },
  };
});
