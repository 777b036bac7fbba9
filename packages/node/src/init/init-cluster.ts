/**
 * Creates a new cluster for separate machines: a folder for each node, for a client, and for the authority that signs
 * their certificates. Its data may come from a cluster that ran in one process.
 */
import { ConfigurationError } from "@synod/calls/internal";
import { checkOptions, openWhole } from "@synod/cluster/internal/parts";
import type { Place } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { join, resolve } from "node:path";
import { readBackup } from "../backup/backup-file.ts";
import { newAuthority } from "../certificates/authority.ts";
import { loadNodeConfig } from "../load-config/load-config.ts";
import { makeNodeFolder, type NodeError } from "../node.ts";
import { authorityFiles } from "./authority-folder.ts";
import { planNew, planOfWhole } from "./cluster-plan.ts";
import { removeFolders, writeNewFolder, type Files } from "./folders.ts";
import { clientFiles, nodeFile, nodeFiles } from "./holder-files.ts";
import type { InitOptions } from "./options.ts";

/** A new folder, and the node for which it is. */
export interface NodeFolder {
  /** Set for a node of `cheap` that only votes, and has no copy of the state. */
  readonly isWitness?: boolean;
  readonly node: number;
  readonly place: Place;
  readonly folder: string;
}

export interface NewCluster {
  readonly cluster: string;
  readonly nodes: readonly NodeFolder[];
  readonly client: string;
  readonly authority: string;
}

/** Fails if one of the folders exists. Nothing is overwritten. */
export const initCluster = Effect.fnUntraced(function* (
  options: InitOptions,
): Effect.fn.Return<NewCluster, NodeError, Scope.Scope> {
  const dir = resolve(options.dir);
  const backup = options.snapshot === undefined ? undefined : yield* readBackup(resolve(options.snapshot));
  if (backup !== undefined && options.from !== undefined) {
    return yield* new ConfigurationError({
      message: "snapshot: give either a snapshot or a folder with data, not both",
    });
  }
  const whole = options.from === undefined ? undefined : yield* openWhole(resolve(options.from));
  const { settings, places } = yield* whole === undefined ? planNew(options) : planOfWhole(options, whole);
  const { cluster } = settings;
  const authority = newAuthority(cluster);
  const folderOf = (node: number): string => join(dir, `node${node}`);
  const clientFolder = join(dir, "client");
  const client = { cluster, client: "administrator", may: "administer" } as const;

  const written: string[] = [];
  const write = (folder: string, files: Files) =>
    Effect.uninterruptible(Effect.tap(writeNewFolder(folder, files), () => Effect.sync(() => written.push(folder))));
  yield* Effect.gen(function* () {
    yield* write(join(dir, "authority"), authorityFiles(settings, authority));
    yield* write(clientFolder, clientFiles(authority, client, places.values()));
    for (const [node, place] of places) yield* write(folderOf(node), nodeFiles(authority, settings, node, place));
    for (const node of places.keys()) {
      const config = yield* loadNodeConfig({ file: join(folderOf(node), nodeFile), environment: {} });
      if (whole === undefined) yield* makeNodeFolder(config, backup);
    }
  }).pipe(Effect.onError(() => removeFolders(written)));
  if (whole !== undefined) {
    const data = new Map(Array.from(places.keys(), (node) => [node, join(folderOf(node), "data")]));
    // This must not be interrupted: once the old folder is marked as split, the new folders must stay.
    yield* Effect.uninterruptible(Effect.tapError(whole.takeApart(data, dir), () => removeFolders(written)));
  }

  const { plan } = yield* checkOptions({ protocol: settings.protocol, nodes: settings.nodes.size });
  const witnesses = plan.nodes.filter(({ roles }) => !roles.includes("learner")).map(({ node }) => node);
  const nodes = Array.from(places, ([node, place]) => ({
    ...{ node, place, folder: folderOf(node) },
    ...(witnesses.includes(node) && { isWitness: true }),
  }));
  return { cluster, nodes, client: clientFolder, authority: join(dir, "authority") };
});
