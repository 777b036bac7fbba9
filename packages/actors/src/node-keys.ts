/**
 * The keys with which the nodes of a cluster sign. Each is in the folder of its node. They are as important as the
 * logs, which contain signed messages. If a key is lost, it must not be replaced: with a new key, the node would be a
 * different one.
 */
import { keyPairOf, makeKeyPair, newKeyPair, type KeyPair } from "@synod/signatures";
import { isThere, StorageError } from "@synod/storage/internal";
import { join } from "node:path";

/** The public key of each node, in PEM. */
export type KnownKeys = Readonly<Record<string, string>>;

export interface NodeKeys {
  /** The public keys of all nodes, with which each verifies the signatures of the others. */
  readonly known: KnownKeys;
  /** The key pair of a node. @throws StorageError when it is lost, damaged, or not the original one */
  pairOf(node: number): KeyPair;
}

/** New keys that end with the process. */
export function newNodeKeys(nodes: readonly number[]): NodeKeys {
  const pairs = new Map(nodes.map((node) => [node, newKeyPair()]));
  return {
    known: Object.fromEntries([...pairs].map(([node, { publicKey }]) => [node, publicKey])),
    pairOf(node) {
      const pair = pairs.get(node);
      if (pair === undefined) throw new RangeError(`node ${node} has no keys`);
      return pair;
    },
  };
}

/** Creates the keys of a new cluster. Keys that already exist are kept. */
export function makeNodeKeys(folder: string, nodes: readonly number[]): void {
  for (const node of nodes) makeKeyPair(keyFile(folder, node));
}

/**
 * Reads the keys of an existing cluster. Each key is read when its node starts, so a lost key stops only its own node.
 *
 * @param known the public keys of the nodes; for a node without one, any key is accepted
 * @throws StorageError when a key is lost or damaged and its public key is unknown, too
 */
export function readNodeKeys(folder: string, nodes: readonly number[], known: KnownKeys): NodeKeys {
  const pairOf = (node: number, publicKey = known[node]): KeyPair => readKey(keyFile(folder, node), node, publicKey);
  const all = Object.fromEntries(nodes.map((node) => [node, known[node] ?? pairOf(node).publicKey]));
  return { known: all, pairOf: (node) => pairOf(node, all[node]) };
}

function readKey(file: string, node: number, known: string | undefined): KeyPair {
  if (!isThere(file)) {
    const detail = `the key of node ${node} is missing: put it back, because the node's earlier signatures were made with it`;
    throw new StorageError("corrupt", file, detail);
  }
  const pair = keyPairIn(file);
  if (known !== undefined && pair.publicKey !== known) {
    const detail = `contains another key than that of node ${node}: put the right key back, because the node's earlier signatures were made with it`;
    throw new StorageError("corrupt", file, detail);
  }
  return pair;
}

function keyPairIn(file: string): KeyPair {
  try {
    return keyPairOf(file);
  } catch (cause) {
    throw new StorageError("corrupt", file, `contains no valid key: ${String(cause)}`, { cause });
  }
}

function keyFile(folder: string, node: number): string {
  return join(folder, `node-${node}`, "key.pem");
}
