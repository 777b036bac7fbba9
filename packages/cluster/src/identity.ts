/**
 * The identity of a cluster and the keys of its nodes, for protocols that sign.
 */
import {
  makeNodeKeys,
  newNodeKeys,
  readNodeKeys,
  type ClusterFolder,
  type KnownKeys,
  type NodeKeys,
  type Plan,
} from "@synod/actors/internal";
import { newClusterName } from "./cluster-name.ts";

export interface Identity {
  /** The unique name of the cluster. */
  readonly cluster: string;
  readonly keys: NodeKeys;
}

/** The identity of a cluster in memory; undefined for protocols without signatures. */
export function volatileIdentity({ signs, nodes }: Plan): Identity | undefined {
  return signs ? { cluster: newClusterName(), keys: newNodeKeys(nodes.map(({ node }) => node)) } : undefined;
}

/** Creates the missing keys of a new folder. */
export function makeKeys(folder: string, { signs, nodes }: Plan): void {
  if (signs)
    makeNodeKeys(
      folder,
      nodes.map(({ node }) => node),
    );
}

/**
 * The identity of a cluster with a data folder.
 *
 * @param known the public keys in the marker of the folder; none for a new folder
 * @throws StorageError when a part is lost that all nodes need
 */
export function keptIdentity(
  { path, cluster }: ClusterFolder,
  { signs, nodes }: Plan,
  known: KnownKeys = {},
): Identity | undefined {
  if (!signs) return undefined;
  return {
    cluster,
    keys: readNodeKeys(
      path,
      nodes.map(({ node }) => node),
      known,
    ),
  };
}
