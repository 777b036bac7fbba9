/**
 * Certificates for a running cluster: for additional clients and nodes.
 */
import { ConfigurationError } from "@synod/calls/internal";
import { isClientName, type Permission, type Place } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import { join, resolve } from "node:path";
import { loadNodeConfig } from "../load-config/load-config.ts";
import { makeNodeFolder, type NodeError } from "../node.ts";
import { keepJoined, readAuthority, readSettings } from "./authority-folder.ts";
import type { ClusterSettings } from "./config-text.ts";
import { removeFolders, writeNewFolder } from "./folders.ts";
import { clientFiles, nodeFile, nodeFiles } from "./holder-files.ts";
import { placesOf } from "./places.ts";

/** Creates a folder for a client, with its configuration and certificate. Returns its path. */
export const addClient = Effect.fnUntraced(function* (
  dir: string,
  client: string,
  may: Permission,
): Effect.fn.Return<string, ConfigurationError> {
  if (!isClientName(client)) {
    const message = `"${client}": expected a name of letters, digits, dots, dashes and underscores, 64 at most`;
    return yield* new ConfigurationError({ message });
  }
  const { settings, authority } = yield* readAuthority(resolve(dir));
  const folder = join(resolve(dir), `client-${client}`);
  const identity = { cluster: settings.cluster, client, may };
  yield* writeNewFolder(folder, clientFiles(authority, identity, endpointsIn(settings)));
  return folder;
});

/** The addresses of the first nodes, and of all that have got a certificate since. */
export function readEndpoints(dir: string): Effect.Effect<readonly Place[], ConfigurationError> {
  return Effect.map(readSettings(resolve(dir)), endpointsIn);
}

function endpointsIn({ nodes, joined }: ClusterSettings): readonly Place[] {
  return [...nodes.values(), ...joined.values()].filter(({ host }) => !host.endsWith(".invalid"));
}

/** Creates a folder for a joining node. */
export const addNode = Effect.fnUntraced(function* (
  dir: string,
  node: number,
  host: string,
): Effect.fn.Return<{ readonly folder: string; readonly place: Place }, NodeError> {
  const { settings, authority } = yield* readAuthority(resolve(dir));
  if (settings.nodes.has(node)) {
    const message = `the cluster began with node ${node}; a joining node needs a number that no node has had`;
    return yield* new ConfigurationError({ message });
  }
  if (settings.joined.has(node)) {
    const message = `node ${node} already has a folder; a joining node needs a number that no node has had`;
    return yield* new ConfigurationError({ message });
  }
  const taken = [...settings.nodes.values(), ...settings.joined.values()];
  const place = (yield* placesOf([node], new Map([[node, host]]), taken)).get(node);
  if (place === undefined) return yield* Effect.die(new Error("a node has no address"));
  const folder = join(resolve(dir), `node${node}`);
  yield* writeNewFolder(folder, nodeFiles(authority, settings, node, place));
  yield* loadNodeConfig({ file: join(folder, nodeFile), environment: {} }).pipe(
    Effect.flatMap(makeNodeFolder),
    Effect.andThen(keepJoined(resolve(dir), settings, node, place)),
    Effect.onError(() => removeFolders([folder])),
  );
  return { folder, place };
  // An interruption could otherwise remove the folder, and keep its number as taken.
}, Effect.uninterruptible);
